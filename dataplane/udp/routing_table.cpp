#include "dataplane/udp/routing_table.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>
#include <memory>
#include <span>

#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netpacket/packet.h>
#include <sys/socket.h>

#include "dataplane/udp/netlink.hpp"
#include "dataplane/udp/socket_address.hpp"

namespace bowline::dataplane::udp {

using protocol::wire::IpAddress;

RoutingTable::RoutingTable() : netlink_(open_netlink()) {}

KernelRoute RoutingTable::route_to(IpAddress to) const {
    NetlinkQuery query(RTM_GETROUTE, sizeof(rtmsg));
    auto& route = query.header<rtmsg>();
    route.rtm_family = to.is_v6() ? AF_INET6 : AF_INET;
    route.rtm_dst_len = static_cast<std::uint8_t>(to.bits());
    route.rtm_flags = RTM_F_FIB_MATCH;
    std::array<std::byte, 16> address{};
    to.store(address.data());
    query.add_attribute(RTA_DST, std::span(address).first(to.bits() / 8));
    if (!query.ask(netlink_)) {
        return {};
    }
    return {.interface = query.attribute(RTA_OIF).as<int>(),
            .bits = route.rtm_dst_len,
            .is_local = route.rtm_type == RTN_LOCAL,
            .has_gateway = query.attribute(RTA_GATEWAY) || query.attribute(RTA_VIA),
            .exists = true};
}

std::optional<std::uint32_t> route_mtu(IpAddress from, IpAddress to) {
    constexpr std::uint16_t kAnyPort = 9;
    const os::Descriptor probe(socket(to.is_v6() ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    const SocketAddress source = SocketAddress::of(from, 0);
    const SocketAddress destination = SocketAddress::of(to, kAnyPort);
    std::uint32_t mtu = 0;
    socklen_t size = sizeof mtu;
    const bool is_known =
        probe && bind(probe.get(), &source.any, source.size()) == 0 &&
        connect(probe.get(), &destination.any, destination.size()) == 0 &&
        getsockopt(probe.get(), to.is_v6() ? SOL_IPV6 : SOL_IP, to.is_v6() ? IPV6_MTU : IP_MTU, &mtu, &size) == 0;
    return is_known ? std::optional(mtu) : std::nullopt;
}

std::string interface_name(int index) {
    std::array<char, IF_NAMESIZE> name{};
    return if_indextoname(static_cast<unsigned>(index), name.data()) != nullptr ? name.data() : "";
}

std::string interface_with(protocol::wire::MacAddress mac) {
    ifaddrs* list = nullptr;
    if (getifaddrs(&list) != 0) {
        return {};
    }
    const std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> owned(list, freeifaddrs);
    for (const ifaddrs* at = list; at != nullptr; at = at->ifa_next) {
        sockaddr_ll link{};
        if (at->ifa_addr != nullptr && at->ifa_addr->sa_family == AF_PACKET) {
            std::memcpy(&link, at->ifa_addr, sizeof link);
        }
        if (std::ranges::equal(mac.bytes, std::span(link.sll_addr).first(mac.bytes.size()))) {
            return at->ifa_name;
        }
    }
    return {};
}

std::vector<InterfaceAddress> interface_addresses() {
    ifaddrs* list = nullptr;
    if (getifaddrs(&list) != 0) {
        return {};
    }
    const std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> owned(list, freeifaddrs);
    std::vector<InterfaceAddress> addresses;
    for (const ifaddrs* at = list; at != nullptr; at = at->ifa_next) {
        const int family = at->ifa_addr != nullptr ? at->ifa_addr->sa_family : AF_UNSPEC;
        if (family != AF_INET && family != AF_INET6) {
            continue;
        }
        SocketAddress address{.v6 = {}};
        std::memcpy(&address, at->ifa_addr, family == AF_INET6 ? sizeof address.v6 : sizeof address.v4);
        const IpAddress ip = family == AF_INET6 ? IpAddress::load_v6(bytes_of(address.v6.sin6_addr))
                                                : protocol::wire::Ipv4Address{ntohl(address.v4.sin_addr.s_addr)};
        const std::string label = at->ifa_name;  // such as eth0:1
        addresses.push_back({label.substr(0, label.find(':')), ip});
    }
    return addresses;
}

}  // namespace bowline::dataplane::udp
