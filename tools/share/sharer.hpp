#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "bowline/engine.hpp"
#include "dataplane/dpdk/dpdk_port.hpp"
#include "dataplane/host/forwarder.hpp"
#include "dataplane/host/mesh.hpp"
#include "dataplane/host/patch_panel.hpp"
#include "engine/threads/alarm.hpp"
#include "engine/threads/parker.hpp"
#include "protocol/time.hpp"

namespace bowline::tools {

/// The two threads of `bowline share`: one forwards frames, the other follows the device and the group's members.
class Sharer {
public:
    /// `event`: "joined", "left" or "warning".
    using Say = std::function<void(const char* event, const std::string& text)>;

    static Result<std::unique_ptr<Sharer>> open(dataplane::dpdk::Device& device,
                                                const dataplane::host::GroupFolder& folder, Say say);

    /// Each runs until stop_requested(). `sleep_after`: how long to keep polling without a frame; 0: for ever.
    void forward(protocol::Duration sleep_after);
    void control();

    [[nodiscard]] std::vector<Counter> counters() const;

private:
    using Forwarder = dataplane::host::Forwarder<dataplane::dpdk::DpdkPort>;

    Sharer(dataplane::dpdk::Device& device, dataplane::host::SharedBells bells, Say say);
    void follow_device();
    void follow_members();
    dataplane::host::Switchboard& plug(std::uint32_t place, const dataplane::host::Connection& connection);
    void unplug(std::uint32_t place, const dataplane::host::Connection& connection);

    dataplane::dpdk::Device& device_;
    Say say_;
    dataplane::host::SharedBells bells_;
    os::Descriptor wake_ups_;  ///< an epoll instance with the links' sockets
    os::Descriptor sleep_;     ///< one with all that ends the forwarder's sleep
    engine::Alarm alarm_;
    engine::Parker parker_;
    dataplane::LinkStatus link_;
    std::multimap<std::uint32_t, dataplane::dpdk::UdpEndpoint> endpoints_;  ///< by place
    bool endpoints_changed_ = false;
    dataplane::host::PatchPanel<dataplane::host::Connection> panel_;
    dataplane::host::Switchboard board_;
    std::vector<dataplane::dpdk::DpdkPort> queues_;
    Forwarder forwarder_;
    std::unique_ptr<dataplane::host::Mesh> mesh_;
};

}  // namespace bowline::tools
