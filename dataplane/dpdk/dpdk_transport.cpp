#include "dataplane/dpdk/dpdk_transport.hpp"

#include <utility>

#include "dataplane/dpdk/cards/rx_timestamps.hpp"
#include "dataplane/dpdk/dpdk_port.hpp"
#include "dataplane/dpdk/eal/eal.hpp"
#include "dataplane/dpdk/queue_alarm.hpp"

namespace bowline::dataplane::dpdk {

Result<std::unique_ptr<DpdkTransport>> DpdkTransport::open(const DeviceSpec& spec, const DeviceOptions& options) {
    Result<std::unique_ptr<Device>> device = Device::open(spec, options);
    if (!device) {
        return device.error();
    }
    return std::unique_ptr<DpdkTransport>(new DpdkTransport(*std::move(device), options.rx_interrupts));
}

DpdkTransport::DpdkTransport(std::unique_ptr<Device> device, bool rx_interrupts)
    : device_(std::move(device)), rx_interrupts_(rx_interrupts) {
    const DeviceSpec& spec = device_->spec();
    const DeviceInfo& opened = device_->info();
    info_.mac = {opened.mac};
    info_.mtu = opened.mtu;
    info_.may_have_other_hosts =
        !spec.shares_memory() && spec.kind != DeviceKind::null && spec.option("rx_pcap") == nullptr;
    info_.description = opened.driver + ", MTU " + std::to_string(opened.mtu) + ", " +
                        std::to_string(opened.rx_descriptors) + "/" + std::to_string(opened.tx_descriptors) +
                        " descriptors";
    info_.warnings = opened.warnings;
}

std::unique_ptr<AnyPort> DpdkTransport::make_port(std::uint16_t queue) {
    return std::make_unique<AnyPortOf<DpdkPort>>(*device_, queue);
}

std::unique_ptr<DeviceAlarm> DpdkTransport::make_alarm(int epoll) {
    return std::make_unique<QueueAlarm>(*device_, epoll, rx_interrupts_);
}

std::unique_ptr<PortThread> DpdkTransport::enter_thread() { return std::make_unique<WorkerThread>(); }

std::size_t DpdkTransport::steer(std::uint16_t udp_port, std::span<const Steering> rules) {
    std::vector<FlowRule> flows;
    for (const Steering& rule : rules) {
        FlowRule& flow = flows.emplace_back();
        flow.queue = rule.queue;
        if (rule.sender.is_v6()) {
            rule.sender.store(reinterpret_cast<std::byte*>(flow.src_ip6.emplace().data()));
        } else {
            flow.src_ip = rule.sender.v4().value;
        }
    }
    return device_->sort_by_sender(udp_port, flows);
}

std::optional<CardTime> DpdkTransport::card_time() const {
    if (!device_->info().rx_timestamps) {
        return std::nullopt;
    }
    const RxTimestamps& card = device_->timestamps();
    return CardTime{.ns_since_arrival = card.ns_since_arrival(), .hz = card.card_hz(), .drift_ppm = card.drift_ppm()};
}

}  // namespace bowline::dataplane::dpdk
