#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "bowline/result.hpp"
#include "dataplane/any_port.hpp"
#include "dataplane/device/device_spec.hpp"
#include "dataplane/frame_tap.hpp"
#include "dataplane/pool/packet_pool.hpp"
#include "dataplane/transport.hpp"
#include "dataplane/udp/queue.hpp"
#include "dataplane/udp/send_news.hpp"
#include "protocol/wire/address.hpp"

namespace bowline::dataplane::udp {

struct Options {
    std::vector<protocol::wire::IpAddress> addresses;  ///< one of each family at most; unspecified: all of that family
    std::uint16_t port = 0;                            ///< 0: the kernel chooses
    std::uint32_t mtu = 1500;
    std::uint16_t queues = 1;
    std::uint32_t pool_packets = 0;
    std::uint32_t window_pkts = 0;  ///< of one peer; the sockets' buffers are sized for it
};

/// Device `udp`: kernel sockets, which need no privilege. The kernel routes and resolves, so a frame's Ethernet, IP and
/// UDP headers only carry addresses between the worker and its UdpPort.
class UdpTransport final : public Transport {
public:
    static Result<std::unique_ptr<UdpTransport>> open(const DeviceSpec& spec, const Options& options);

    [[nodiscard]] PacketPool& pool() { return *pool_; }
    [[nodiscard]] Queue* queue(std::uint16_t index) { return queues_[index].get(); }
    [[nodiscard]] std::uint16_t port() const { return queues_.front()->sockets().front().port; }

    [[nodiscard]] const TransportInfo& info() const override { return info_; }
    /// Up while the machine has one of the node's addresses.
    [[nodiscard]] LinkStatus link() const override;
    [[nodiscard]] std::vector<std::string> take_news() override;
    void trim() override { pool_->trim(); }
    [[nodiscard]] DeviceStats stats() const override;
    [[nodiscard]] std::unique_ptr<AnyPort> make_port(std::uint16_t queue) override;
    [[nodiscard]] std::unique_ptr<DeviceAlarm> make_alarm(int epoll) override;
    Result<void> set_tap(FrameTap* tap) override;

private:
    struct OwnAddress {
        protocol::wire::IpAddress address;
        bool is_there = true;
        bool told_is_there = true;  ///< what the news have last said
    };
    /// What the kernel has been asked.
    struct Known {
        std::vector<OwnAddress> addresses;
        std::chrono::steady_clock::time_point addresses_at;
        std::uint64_t epoch = 1;
        std::uint64_t drops = 0;
    };

    UdpTransport() = default;
    void describe(const DeviceSpec& spec, const Options& options);
    /// Needs `mutex_`.
    void look_for_addresses() const;

    TransportInfo info_;
    std::unique_ptr<PacketPool> pool_;
    std::vector<std::unique_ptr<Queue>> queues_;
    SendNews send_news_;
    mutable std::mutex mutex_;
    mutable Known known_;
};

}  // namespace bowline::dataplane::udp
