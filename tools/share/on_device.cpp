// `bowline share` on a device of DPDK.
#include <algorithm>
#include <bit>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/device/device_rings.hpp"
#include "dataplane/dpdk/device.hpp"
#include "dataplane/dpdk/dpdk_port.hpp"
#include "dataplane/dpdk/eal/eal.hpp"
#include "dataplane/host/listeners.hpp"
#include "dataplane/host/routes.hpp"
#include "dataplane/pool_shares.hpp"
#include "protocol/wire/group.hpp"
#include "tools/share/options.hpp"
#include "tools/share/sharer.hpp"

namespace bowline::tools {

namespace {

namespace dpdk = dataplane::dpdk;

/// See Sharer.
class DeviceUplink {
public:
    using Port = dpdk::DpdkPort;

    DeviceUplink(dpdk::Device& transport, std::uint16_t group_port) : transport_(transport), group_port_(group_port) {
        for (std::uint16_t queue = 0; queue < transport.info().queue_pairs; ++queue) {
            ports_.emplace_back(transport, queue);
        }
    }

    [[nodiscard]] std::span<Port> ports() { return ports_; }
    [[nodiscard]] std::uint32_t mtu() const { return transport_.info().mtu; }
    [[nodiscard]] dataplane::LinkStatus link() const { return transport_.link(); }
    [[nodiscard]] std::unique_ptr<dataplane::PortThread> enter_thread() { return transport_.enter_thread(); }
    [[nodiscard]] std::unique_ptr<dataplane::DeviceAlarm> make_alarm(int epoll) { return transport_.make_alarm(epoll); }
    [[nodiscard]] static std::uint64_t unsent() { return 0; }
    [[nodiscard]] std::uint64_t missed() const { return transport_.stats().rx_missed; }

    void add(const dataplane::host::Routes::Route& route) {
        dpdk::UdpEndpoint endpoint = dpdk::UdpEndpoint::of(route.ip, route.port);
        endpoint.queue = ports_.size() > 1 ? static_cast<std::uint16_t>(1 + route.link % (ports_.size() - 1)) : 0;
        endpoints_.emplace(route.link, endpoint);
        endpoints_changed_ = true;
    }
    void remove(std::uint32_t link) { endpoints_changed_ = endpoints_.erase(link) != 0 || endpoints_changed_; }
    /// Only the member knows the line's format, so the copies of every line are paired.
    void on_line(std::uint16_t port) { transport_.pair_copies(port); }
    void listen(const std::vector<dataplane::host::Listeners::Listener>& listeners) {
        std::vector<protocol::wire::Group> groups;
        for (const dataplane::host::Listeners::Listener& listener : listeners) {
            groups.push_back(
                {listener.group, listener.port != 0 ? listener.port : group_port_, listener.vlan, listener.source});
        }
        std::ranges::sort(groups);
        groups.erase(std::unique(groups.begin(), groups.end()), groups.end());
        transport_.set_groups(groups);
    }

    std::vector<std::string> tend() {
        std::vector<std::string> warnings;
        for (const std::string& line : transport_.take_news()) {
            warnings.push_back("device '" + transport_.spec().text + "': " + line);
        }
        if (std::exchange(endpoints_changed_, false)) {
            std::vector<dpdk::UdpEndpoint> all;
            for (const auto& [link, endpoint] : endpoints_) {
                all.push_back(endpoint);
            }
            if (const Result<void> taken = transport_.take_from_kernel(all); !taken) {
                warnings.push_back(taken.error().message);
            }
        }
        return warnings;
    }

private:
    dpdk::Device& transport_;
    std::uint16_t group_port_;
    std::vector<Port> ports_;
    std::multimap<std::uint32_t, dpdk::UdpEndpoint> endpoints_;  ///< by link
    bool endpoints_changed_ = false;
};

}  // namespace

Result<void> share_device(const ShareOptions& options, const dataplane::DeviceSpec& spec, const Config& config) {
    dpdk::DeviceOptions wanted;
    wanted.mtu = options.mtu;
    wanted.vlan = static_cast<std::uint16_t>(options.vlan);
    wanted.queue_pairs = static_cast<std::uint16_t>(options.queues);
    wanted.pool_packets = Sharer<DeviceUplink>::backlog_packets(config) + 2048;
    wanted.rx_descriptors = config.rx_descriptors != 0 ? config.rx_descriptors : dataplane::kUsualDescriptors;
    wanted.checksum_offload = false;  // the members compute them, which spreads the work
    wanted.all_multicast = true;
    wanted.may_span_networks = true;  // any member may have lines
    const auto memory_mb = [&](bool hugepages) {
        // Drivers hold up to three rings a queue, and may round their buffers up to a power of two.
        const std::uint64_t packets =
            wanted.pool_packets +
            std::max(3U * wanted.queue_pairs * dataplane::kUsualDescriptors,
                     dataplane::packets_in_rings(spec, wanted.queue_pairs, wanted.rx_descriptors));
        const std::uint64_t bytes = dataplane::packet_memory_bytes(
            packets,
            std::max(std::bit_ceil(std::max(options.mtu, 1500U) + 256), dataplane::frame_room_bytes(spec, options.mtu)),
            hugepages);
        return static_cast<std::uint32_t>(bytes >> 20U) + 32;
    };
    dpdk::EalOptions eal;
    using Pages = dpdk::EalOptions::Hugepages;
    eal.hugepages = config.hugepages == Config::Hugepages::on    ? Pages::on
                    : config.hugepages == Config::Hugepages::off ? Pages::off
                                                                 : Pages::automatic;
    eal.memory_mb = config.memory_mb != 0 ? config.memory_mb : memory_mb(true);
    eal.ordinary_memory_mb = config.memory_mb != 0 ? config.memory_mb : memory_mb(false);
    const Result<dpdk::EalInfo> started = dpdk::start_eal(eal, {&spec, 1});
    const Result<std::unique_ptr<dpdk::Device>> transport =
        started ? dpdk::Device::open(spec, wanted) : started.error();
    if (!transport) {
        return transport.error();
    }
    for (const std::vector<std::string>& warnings : {started->warnings, (*transport)->info().warnings}) {
        std::ranges::for_each(warnings, [&](const std::string& line) { print_share_event(options, "warning", line); });
    }
    DeviceUplink uplink(**transport, static_cast<std::uint16_t>(options.multicast_port));
    return Sharer<DeviceUplink>::run(uplink, options, config);
}

}  // namespace bowline::tools
