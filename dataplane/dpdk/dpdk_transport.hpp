#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "dataplane/dpdk/device.hpp"
#include "dataplane/transport.hpp"

namespace bowline::dataplane::dpdk {

/// A DPDK device as a Transport. Its ports are DpdkPorts on device().
class DpdkTransport final : public Transport {
public:
    /// See Device::open().
    static Result<std::unique_ptr<DpdkTransport>> open(const DeviceSpec& spec, const DeviceOptions& options);

    [[nodiscard]] Device& device() const { return *device_; }

    [[nodiscard]] const TransportInfo& info() const override { return info_; }
    [[nodiscard]] LinkStatus link() const override { return device_->link(); }
    [[nodiscard]] std::vector<std::string> take_news() override { return device_->take_news(); }
    [[nodiscard]] DeviceStats stats() const override { return device_->stats(); }
    [[nodiscard]] std::unique_ptr<AnyPort> make_port(std::uint16_t queue) override;
    [[nodiscard]] std::unique_ptr<DeviceAlarm> make_alarm(int epoll) override;
    [[nodiscard]] std::unique_ptr<PortThread> enter_thread() override;
    Result<void> set_tap(FrameTap* tap) override { return device_->set_tap(tap); }
    std::size_t steer(std::uint16_t udp_port, std::span<const Steering> rules) override;
    void set_groups(std::span<const protocol::wire::Group> groups) override { device_->set_groups(groups); }
    [[nodiscard]] std::optional<CardTime> card_time() const override;

private:
    DpdkTransport(std::unique_ptr<Device> device, bool rx_interrupts);

    std::unique_ptr<Device> device_;
    TransportInfo info_;
    bool rx_interrupts_;
};

}  // namespace bowline::dataplane::dpdk
