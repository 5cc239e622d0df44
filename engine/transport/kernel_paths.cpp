#include "engine/transport/kernel_paths.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <net/if.h>

#include "dataplane/device/device_check.hpp"
#include "dataplane/device/sysfs.hpp"
#include "dataplane/udp/group_routes.hpp"
#include "dataplane/udp/routing_table.hpp"
#include "dataplane/udp/socket.hpp"
#include "engine/config/address.hpp"
#include "engine/config/device.hpp"
#include "engine/config/ingest.hpp"
#include "protocol/multicast/prefix.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {

namespace {

using dataplane::udp::InterfaceAddress;
using dataplane::udp::KernelRoute;

/// The paths of a node on `udp`, as the kernel has them now.
class KernelPaths {
public:
    explicit KernelPaths(const Config& config);

    [[nodiscard]] const std::optional<MtuLimit>& limit() const { return limit_; }
    [[nodiscard]] const std::vector<IpAddress>& own() const { return own_; }
    [[nodiscard]] std::uint32_t automatic_mtu() const;
    [[nodiscard]] std::optional<MulticastWarning> check_rp_filter(const MulticastRange& range) const;

private:
    void add_limit(std::uint32_t bytes, std::string origin);
    void add_interface(const std::string& name);
    [[nodiscard]] std::string interface_of(const MulticastRange& range) const;
    [[nodiscard]] bool may_send_through(const InterfaceAddress& address) const;

    std::vector<InterfaceAddress> machine_ = dataplane::udp::interface_addresses();
    std::vector<IpAddress> own_;
    std::vector<std::string> ipv4_interfaces_;  ///< that lead to peers on other machines
    std::optional<MtuLimit> limit_;
    bool knows_all_routes_;
    bool allows_jumbo_frames_;
};

// A subscriber whose MTU is smaller than the publisher's gets no multicast, so multicast rules out jumbo frames.
KernelPaths::KernelPaths(const Config& config)
    : knows_all_routes_(!config.peers.empty() && config.views != Config::Views::etcd),
      allows_jumbo_frames_(!uses_multicast(config)) {
    const control::OwnAddress own = own_address(config);
    const dataplane::udp::RoutingTable table;
    for (const PeerConfig& peer : config.peers) {
        const IpAddress ip = parse_peer_address(peer.address).value_or(PeerAddress()).ip;
        const control::Subnet* const source = ip.is_unspecified() ? nullptr : own.subnet_for(ip);
        const auto mtu = source != nullptr ? dataplane::udp::route_mtu(source->ip, ip) : std::nullopt;
        if (!mtu) {
            knows_all_routes_ = false;
            continue;
        }
        add_limit(*mtu, fmt::format("the route to {}", ip.to_string()));
        const KernelRoute route = table.route_to(ip);
        allows_jumbo_frames_ = allows_jumbo_frames_ && route.interface != 0 && !route.has_gateway;
        if (!ip.is_v6() && !route.is_local && route.interface != 0) {
            ipv4_interfaces_.push_back(dataplane::udp::interface_name(route.interface));
        }
    }
    for (const control::Subnet& subnet : own.subnets) {
        own_.push_back(subnet.ip);
        const auto found = std::ranges::find(machine_, subnet.ip, &InterfaceAddress::ip);
        if (found == machine_.end()) {
            continue;
        }
        add_interface(found->interface);
        if (!knows_all_routes_ && !subnet.ip.is_v6() && found->interface != "lo") {
            ipv4_interfaces_.push_back(found->interface);
        }
    }
    for (const MulticastRange& range : multicast_ranges(config)) {
        add_interface(interface_of(range));
    }
}

void KernelPaths::add_limit(std::uint32_t bytes, std::string origin) {
    if (bytes != 0 && (!limit_ || bytes < limit_->bytes)) {
        limit_ = MtuLimit{bytes, std::move(origin)};
    }
}

void KernelPaths::add_interface(const std::string& name) {
    if (!name.empty()) {
        add_limit(dataplane::interface_state(name).mtu, fmt::format("interface '{}'", protocol::printable(name)));
    }
}

std::string KernelPaths::interface_of(const MulticastRange& range) const {
    const dataplane::udp::GroupRoutes routes({{range.groups.first, range.groups.bits}}, own_);
    return dataplane::udp::interface_name(routes.interface_of(range.groups.first));
}

/// A wildcard, an address that the machine lacks so far, and a routed address on `lo` may each use any interface.
bool KernelPaths::may_send_through(const InterfaceAddress& address) const {
    return !address.ip.is_link_local() && std::ranges::any_of(own_, [&](IpAddress own) {
        const auto found = std::ranges::find(machine_, own, &InterfaceAddress::ip);
        return own.is_v6() == address.ip.is_v6() && !own.is_loopback() &&
               (found == machine_.end() || found->interface == "lo");
    });
}

std::uint32_t KernelPaths::automatic_mtu() const {
    constexpr std::uint32_t kSmallest = 576;
    constexpr std::uint32_t kEthernet = 1500;
    constexpr std::uint32_t kJumbo = 9216;
    std::uint32_t mtu = limit_ ? limit_->bytes : kEthernet;
    for (const InterfaceAddress& address : machine_) {
        if (!knows_all_routes_ && may_send_through(address)) {
            const dataplane::InterfaceState state = dataplane::interface_state(address.interface);
            mtu = state.up ? std::min(mtu, state.mtu) : mtu;
        }
    }
    return std::clamp(mtu, kSmallest, knows_all_routes_ && allows_jumbo_frames_ ? kJumbo : kEthernet);
}

int rp_filter_of(const std::string& interface) {
    return dataplane::sysfs::read(fmt::format("/proc/sys/net/ipv4/conf/{}/rp_filter", interface), 0);
}

/// The reverse-path filter of an interface.
struct PathFilter {
    PathFilter(const std::string& interface, const std::vector<InterfaceAddress>& machine)
        : name(protocol::printable(interface)),
          mode(std::max(rp_filter_of("all"), rp_filter_of(interface))),
          has_address(std::ranges::any_of(machine, [&](const InterfaceAddress& address) {
              return address.interface == interface && !address.ip.is_v6();
          })) {}

    /// On an interface without an IPv4 address, the kernel treats loose mode like strict mode.
    [[nodiscard]] bool is_strict() const { return mode == 1 || (mode != 0 && !has_address); }
    [[nodiscard]] std::string sysctl_to(int value) const {
        std::string in_sysctl = name;
        std::ranges::replace(in_sysctl, '.', '/');
        return fmt::format("sysctl -w {}net.ipv4.conf.{}.rp_filter={}",
                           rp_filter_of("all") > value ? "net.ipv4.conf.all.rp_filter=0 " : "", in_sysctl, value);
    }

    std::string name;
    int mode;
    bool has_address;
};

/// A line without a source may have any sender, so the default route decides.
std::optional<MulticastWarning> check_line_filter(const dataplane::ingest::Line& line, const std::string& interface,
                                                  const dataplane::udp::RoutingTable& table) {
    constexpr protocol::wire::Ipv4Address kAnybody{0xC633'6401};  // reserved for documentation
    const bool has_source = !line.source.is_unspecified();
    const PathFilter filter(interface, dataplane::udp::interface_addresses());
    const KernelRoute back = table.route_to(has_source ? line.source : IpAddress(kAnybody));
    const bool leads_elsewhere =
        back.interface != 0 && !back.is_local && dataplane::udp::interface_name(back.interface) != interface;
    if (filter.mode == 0 || (back.exists && !(filter.is_strict() && leads_elsewhere))) {
        return std::nullopt;
    }
    const char* const route = filter.is_strict() ? "route through that interface" : "route";
    return MulticastWarning{
        "ingest",
        fmt::format(
            "rp_filter on '{}' drops the line {}{}", filter.name, protocol::printable(line.to_string()),
            has_source
                ? fmt::format(", because no {} leads to its source", route)
                : fmt::format(" unless a {} leads to its sender (add /source=ADDRESS to have that checked)", route)),
        filter.sysctl_to(back.exists && filter.has_address ? 2 : 0)};
}

std::optional<MulticastWarning> KernelPaths::check_rp_filter(const MulticastRange& range) const {
    const std::string interface = interface_of(range);
    const auto other =
        std::ranges::find_if(ipv4_interfaces_, [&](const std::string& to_peer) { return to_peer != interface; });
    if (range.groups.first.is_v6() || interface.empty() || other == ipv4_interfaces_.end()) {
        return std::nullopt;
    }
    const PathFilter filter(interface, machine_);
    if (!filter.is_strict()) {
        return std::nullopt;
    }
    return MulticastWarning{
        range.key,
        fmt::format("these groups arrive on '{0}', but the route to a peer uses '{1}', so rp_filter drops the "
                    "multicast packets that come from that peer's address",
                    filter.name, protocol::printable(*other)),
        (filter.has_address ? "" : fmt::format("give '{}' an IPv4 address, and run ", filter.name)) +
            filter.sysctl_to(2)};
}

}  // namespace

std::uint32_t mtu_of(const Config& config) {
    return config.mtu == 0 && has_udp_device(config) ? KernelPaths(config).automatic_mtu()
                                                     : dataplane::choose_mtu(config.device, config.mtu);
}

std::optional<MtuLimit> udp_mtu_limit(const Config& config) { return KernelPaths(config).limit(); }

std::vector<MulticastWarning> line_warnings(std::span<const dataplane::ingest::Line> lines,
                                            std::span<const IpAddress> own, std::uint64_t buffer_bytes) {
    std::vector<MulticastWarning> warnings;
    if (lines.empty()) {
        return warnings;
    }
    const dataplane::udp::RoutingTable table;
    std::set<std::pair<std::string, IpAddress>> checked;
    for (const dataplane::ingest::Line& line : lines) {
        const std::string interface = !line.interface.empty() ? line.interface : dataplane::udp::interface_name(
            line.ip.is_multicast() ? dataplane::udp::interface_for_group(table, line.ip, own) : table.route_to(line.ip).interface);
        const bool is_filtered = table.is_readable() && !line.ip.is_v6() && !interface.empty() && interface != "lo";
        if (is_filtered && checked.emplace(interface, line.source).second) {
            if (auto warning = check_line_filter(line, interface, table)) {
                warnings.push_back(*std::move(warning));
            }
        }
    }
    // A trial on a free port also works in a container that does not show net.core.rmem_max.
    dataplane::udp::SocketOptions options;
    options.line_buffer_bytes = buffer_bytes;
    if (const auto trial = dataplane::udp::open_line_socket({lines.front().ip, 0}, options);
        trial && trial->rmem_bytes < buffer_bytes) {
        warnings.push_back(
            {"ingest",
             fmt::format("net.core.rmem_max cuts each line's buffer from {} to {} bytes, so a burst may not fit",
                         buffer_bytes, trial->rmem_bytes),
             fmt::format("sysctl -w net.core.rmem_max={}", buffer_bytes)});
    }
    return warnings;
}

std::vector<MulticastWarning> unjoinable_lines(const Config& config) {
    std::vector<MulticastWarning> warnings;
    const dataplane::udp::RoutingTable table;
    const KernelPaths paths(config);
    for (const dataplane::ingest::Line& line : live_lines(config)) {
        const std::string what = "the line " + protocol::printable(line.to_string()) + " cannot be joined: ";
        if (!line.interface.empty() && if_nametoindex(line.interface.c_str()) == 0) {
            warnings.push_back(
                {"ingest", what + "this machine has no such interface", "name one that `ip link` shows"});
        } else if (line.interface.empty() && line.ip.is_multicast() && table.is_readable() &&
                   dataplane::udp::interface_for_group(table, line.ip, paths.own()) == 0) {
            warnings.push_back({"ingest", what + "no route leads to its group", "add /interface=NAME to the line"});
        }
    }
    return warnings;
}

std::vector<MulticastWarning> multicast_warnings(const Config& config) {
    std::vector<MulticastWarning> warnings;
    for (const MulticastRange& range : multicast_ranges(config)) {
        if (auto warning = check_multicast_range(range)) {
            warnings.push_back(*std::move(warning));
        }
        if (auto warning = has_udp_device(config) ? KernelPaths(config).check_rp_filter(range) : std::nullopt) {
            warnings.push_back(*std::move(warning));
        }
    }
    if (has_udp_device(config) && !config.ingests.empty()) {
        std::ranges::move(line_warnings(live_lines(config), KernelPaths(config).own(),
                                        dataplane::udp::line_rmem_bytes(config.rx_descriptors, mtu_of(config))),
                          std::back_inserter(warnings));
    }
    return warnings;
}

}  // namespace bowline::engine
