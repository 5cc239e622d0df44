#include "dataplane/dpdk/cards/flow_isolation.hpp"

#include <algorithm>
#include <cstring>
#include <memory>
#include <utility>

#include <ifaddrs.h>
#include <netinet/in.h>

#include "dataplane/device/device_check.hpp"
#include "dataplane/device/sysfs.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane::dpdk {
namespace {

std::string master_of(const std::string& interface) {
    return sysfs::link_name("/sys/class/net/" + interface + "/master");
}

/// On Azure, broadcasts reach only the NetVSC above the virtual function, which has the same MAC address.
std::string where_broadcasts_arrive(const std::string& interface) {
    const std::string master = master_of(interface);
    return !master.empty() && interface_state(master).mac == interface_state(interface).mac ? master : interface;
}

bool is_routable(const sockaddr* address) {
    return address != nullptr && (address->sa_family == AF_INET ||
                                  (address->sa_family == AF_INET6 &&
                                   !IN6_IS_ADDR_LINKLOCAL(&reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr)));
}

}  // namespace

FlowIsolation::FlowIsolation(std::uint16_t port_id, const std::string& interface, rte_mempool* pool)
    : port_id_(port_id), copies_(where_broadcasts_arrive(interface), pool) {}

Result<void> FlowIsolation::start(const DeviceOptions& options, QueueHooks& hooks) {
    rules_.emplace(port_id_, options.queue_pairs);
    BOWLINE_TRY(copies_.start(options, hooks));
    return take(options.endpoints);
}

Result<void> FlowIsolation::take(std::span<const UdpEndpoint> endpoints) {
    endpoints_.assign(endpoints.begin(), endpoints.end());
    const Result<void> taken = install();
    if (taken || std::ranges::all_of(endpoints, [this](const UdpEndpoint& one) { return rules_->has(one); })) {
        return {};
    }
    return Error{Error::Kind::system, taken.error().message + ": use its interface with af_xdp: or af_packet:"};
}

std::vector<std::string> FlowIsolation::join(const DeviceOptions& options) {
    std::vector<std::string> warnings;
    const std::vector<protocol::wire::Group> admitted = copies_.admit(options.groups, warnings);
    const bool has_changed = std::exchange(groups_, admitted) != admitted;
    if (has_changed && !install() && !groups_.empty()) {
        warnings.emplace_back(
            "refuses flow rules for more multicast groups, so their topics come by unicast: use its interface with "
            "af_xdp: or af_packet:");
    } else if (!copies_.join(options)) {
        warnings.push_back(std::string("cannot join multicast groups (") + std::strerror(errno) +
                           "): their topics come by unicast");
    }
    return warnings;
}

Result<void> FlowIsolation::install() {
    const std::size_t rules = endpoints_.size() + groups_.size();
    if (groups_.empty() || rules < rules_refused_) {
        if (Result<void> taken = install_with(true); taken || groups_.empty()) {
            return taken;
        }
        rules_refused_ = rules;
    }
    if (install_with(false)) {
        return {};
    }
    return install_with(true);  // it matches only whole addresses, so as many as fit
}

/// The endpoints come first, and so get the room that the groups' rules leave.
Result<void> FlowIsolation::install_with(bool has_rule_for_each_group) {
    namespace wire = protocol::wire;
    std::vector<UdpEndpoint> all = endpoints_;
    for (const wire::Group& group : groups_) {
        const wire::IpAddress first =
            group.ip.is_v6() ? wire::IpAddress::from_words({0xFF00'0000, 0, 0, 0}) : wire::Ipv4Address{0xE000'0000};
        const bool is_any_group = !has_rule_for_each_group && group.ip.is_multicast();
        all.push_back(UdpEndpoint::of(is_any_group ? first : group.ip, group.port));
        all.back().is_any_group = is_any_group;
    }
    return rules_->replace(all);
}

std::string interface_in_use(const std::string& interface) {
    ifaddrs* list = nullptr;
    if (getifaddrs(&list) != 0) {
        return interface;  // it may well be
    }
    const std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> owned(list, freeifaddrs);
    const MacBytes mac = interface_state(interface).mac;
    const std::string master = master_of(interface);
    for (const ifaddrs* at = list; at != nullptr; at = at->ifa_next) {
        if (is_routable(at->ifa_addr) && (at->ifa_name == master || interface_state(at->ifa_name).mac == mac)) {
            return at->ifa_name;
        }
    }
    return {};
}

}  // namespace bowline::dataplane::dpdk
