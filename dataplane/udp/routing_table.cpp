#include "dataplane/udp/routing_table.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>
#include <memory>
#include <span>

#include <ifaddrs.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netpacket/packet.h>
#include <sys/socket.h>

#include "dataplane/udp/socket_address.hpp"

namespace bowline::dataplane::udp {

using protocol::wire::IpAddress;

RoutingTable::RoutingTable() : netlink_(socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE)) {}

/// The kernel has answered by the time that send() returns.
KernelRoute RoutingTable::route_to(IpAddress to) const {
    struct {
        nlmsghdr header;
        rtmsg route;
        rtattr destination;
        std::array<std::byte, 16> address;
    } question{};
    question.destination = {static_cast<std::uint16_t>(sizeof(rtattr) + to.bits() / 8), RTA_DST};
    question.header.nlmsg_len = sizeof(nlmsghdr) + sizeof(rtmsg) + std::uint32_t{question.destination.rta_len};
    question.header.nlmsg_type = RTM_GETROUTE;
    question.header.nlmsg_flags = NLM_F_REQUEST;
    question.route.rtm_family = to.is_v6() ? AF_INET6 : AF_INET;
    question.route.rtm_dst_len = static_cast<std::uint8_t>(to.bits());
    question.route.rtm_flags = RTM_F_FIB_MATCH;
    to.store(question.address.data());
    struct {
        nlmsghdr header;
        rtmsg route;
        std::array<std::byte, 1024> attributes;
    } answer{};
    constexpr auto before_attributes = static_cast<ssize_t>(sizeof(nlmsghdr) + sizeof(rtmsg));
    const ssize_t bytes = send(netlink_.get(), &question, question.header.nlmsg_len, 0) > 0
                              ? recv(netlink_.get(), &answer, sizeof answer, 0)
                              : 0;
    if (bytes < before_attributes || answer.header.nlmsg_type != RTM_NEWROUTE) {
        return {};
    }
    KernelRoute route{.bits = answer.route.rtm_dst_len, .is_local = answer.route.rtm_type == RTN_LOCAL, .exists = true};
    const auto end = static_cast<std::size_t>(bytes - before_attributes);
    rtattr attribute{};
    for (std::size_t at = 0; at + sizeof attribute + sizeof(int) <= end;
         at += (std::max<std::size_t>(attribute.rta_len, sizeof attribute) + 3) / 4 * 4) {
        std::memcpy(&attribute, &answer.attributes[at], sizeof attribute);
        if (attribute.rta_type == RTA_OIF) {
            std::memcpy(&route.interface, &answer.attributes[at + sizeof attribute], sizeof(int));
        }
        route.has_gateway = route.has_gateway || attribute.rta_type == RTA_GATEWAY || attribute.rta_type == RTA_VIA;
    }
    return route;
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
