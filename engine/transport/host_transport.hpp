#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "dataplane/pool/packet_pool.hpp"
#include "dataplane/transport.hpp"

namespace bowline::engine {

/// `device = "host"`: a pool of packets, and no device. Every packet goes through the links of the host group, which
/// also show them to a tap and wake the worker.
class HostTransport final : public dataplane::Transport {
public:
    /// `mtu` is that of the network behind `bowline share`. `random` makes the MAC address.
    static Result<std::unique_ptr<HostTransport>> open(std::uint32_t mtu, std::uint32_t pool_packets,
                                                       std::uint16_t queues, std::uint64_t random);

    [[nodiscard]] dataplane::PacketPool& pool() const { return *pool_; }

    [[nodiscard]] const dataplane::TransportInfo& info() const override { return info_; }
    [[nodiscard]] dataplane::LinkStatus link() const override;
    [[nodiscard]] std::vector<std::string> take_news() override { return {}; }
    void trim() override { pool_->trim(); }
    [[nodiscard]] dataplane::DeviceStats stats() const override { return {}; }
    [[nodiscard]] std::unique_ptr<dataplane::AnyPort> make_port(std::uint16_t queue) override;
    [[nodiscard]] std::unique_ptr<dataplane::DeviceAlarm> make_alarm(int epoll) override;
    Result<void> set_tap(dataplane::FrameTap* /*tap*/) override { return {}; }

private:
    HostTransport() = default;

    std::unique_ptr<dataplane::PacketPool> pool_;
    dataplane::TransportInfo info_;
};

}  // namespace bowline::engine
