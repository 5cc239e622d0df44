#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "dataplane/packet_loop.hpp"
#include "dataplane/pool/pool_cache.hpp"
#include "dataplane/transport.hpp"
#include "testing/scheduler.hpp"

namespace bowline::simulated {

/// Connects an engine's worker to the simulated network, as the kernel's sockets would. The engine owns it.
class Device final : public dataplane::Transport, public dataplane::SoftwareQueue {
public:
    using Transmit = std::function<void(std::span<const std::byte>)>;

    Device(sim::Network& network, NodeId node, const Config& config, std::unique_ptr<dataplane::PacketPool> pool,
           Transmit transmit);

    [[nodiscard]] dataplane::PacketPool& pool() const { return *pool_; }
    void receive(std::span<const std::byte> frame, std::int64_t unix_time_ns);
    [[nodiscard]] bool has_received() const { return !received_.empty(); }
    /// From now on it does not use the network, and so may outlive it.
    void disconnect();

    std::uint16_t tx_burst(protocol::Packet** packets, std::uint16_t count) noexcept override;
    std::uint16_t rx_burst(protocol::Packet** packets, std::uint16_t most) noexcept override;

    [[nodiscard]] const dataplane::TransportInfo& info() const override { return info_; }
    [[nodiscard]] dataplane::LinkStatus link() const override {
        return {.up = true, .mac = info_.mac.bytes, .epoch = 1, .trouble = {}};
    }
    [[nodiscard]] std::vector<std::string> take_news() override { return {}; }
    [[nodiscard]] dataplane::DeviceStats stats() const override { return stats_; }
    [[nodiscard]] std::unique_ptr<dataplane::AnyPort> make_port(std::uint16_t queue) override;
    [[nodiscard]] std::unique_ptr<dataplane::DeviceAlarm> make_alarm(int /*epoll*/) override {
        return std::make_unique<dataplane::NoDeviceAlarm>();
    }
    Result<void> set_tap(dataplane::FrameTap* /*tap*/) override { return {}; }  // a world refuses captures
    void set_groups(std::span<const protocol::wire::Group> groups) override;

private:
    struct Received {
        std::vector<std::byte> frame;
        std::int64_t arrival_ns;
    };

    sim::Network* network_;
    Transmit transmit_;
    NodeId node_;
    std::size_t received_max_;
    std::unique_ptr<dataplane::PacketPool> pool_;
    dataplane::PoolCache cache_{*pool_};
    dataplane::TransportInfo info_;
    dataplane::DeviceStats stats_;
    std::vector<protocol::wire::Group> lines_;  ///< of the ingests
    std::deque<Received> received_;
};

}  // namespace bowline::simulated
