#include "dataplane/udp/group_routes.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <utility>

#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <sys/socket.h>

#include "os/descriptor.hpp"

namespace bowline::dataplane::udp {
namespace {

using protocol::wire::IpAddress;

struct KernelRoute {
    int interface = 0;  ///< 0: there is no route
    unsigned bits = 0;
    bool is_local = false;  ///< to an address of this machine
};

/// As `ip route get fibmatch`. The kernel has answered by the time that send() returns.
KernelRoute route_to(const os::Descriptor& netlink, IpAddress to) {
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
    const ssize_t bytes = send(netlink.get(), &question, question.header.nlmsg_len, 0) > 0
                              ? recv(netlink.get(), &answer, sizeof answer, 0)
                              : 0;
    if (bytes < before_attributes || answer.header.nlmsg_type != RTM_NEWROUTE) {
        return {};
    }
    KernelRoute route{.bits = answer.route.rtm_dst_len, .is_local = answer.route.rtm_type == RTN_LOCAL};
    const auto end = static_cast<std::size_t>(bytes - before_attributes);
    rtattr attribute{};
    for (std::size_t at = 0; at + sizeof attribute + sizeof(int) <= end;
         at += (std::max<std::size_t>(attribute.rta_len, sizeof attribute) + 3) / 4 * 4) {
        std::memcpy(&attribute, &answer.attributes[at], sizeof attribute);
        if (attribute.rta_type == RTA_OIF) {
            std::memcpy(&route.interface, &answer.attributes[at + sizeof attribute], sizeof(int));
        }
    }
    return route;
}

}  // namespace

GroupRange GroupRange::all_like(IpAddress address) {
    return address.is_v6() ? GroupRange{IpAddress::from_words({0xFF00'0000, 0, 0, 0}), 8}
                           : GroupRange{protocol::wire::Ipv4Address{0xE000'0000}, 4};
}

GroupRoutes::GroupRoutes(std::vector<GroupRange> ranges, std::vector<IpAddress> own)
    : ranges_(std::move(ranges)), own_(std::move(own)), interfaces_(ranges_.size()) {
    refresh();
}

void GroupRoutes::refresh() {
    const os::Descriptor netlink(
        ranges_.empty() ? -1 : socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE));
    for (std::size_t i = 0; netlink && i < ranges_.size(); ++i) {
        const IpAddress group = ranges_[i].first;
        KernelRoute route = route_to(netlink, group);
        // IPv6 gives every interface a route for all groups.
        const bool is_default = route.interface == 0 || route.bits <= (group.is_v6() ? 8U : 1U);
        for (const IpAddress own : own_) {
            if (is_default && own.is_v6() == group.is_v6() && !own.is_unspecified()) {
                route = route_to(netlink, own);
                route.interface = route.is_local ? route.interface : 0;
            }
        }
        interfaces_[i].store(route.interface, std::memory_order_relaxed);
    }
}

int GroupRoutes::interface_of(IpAddress group) const {
    for (std::size_t i = 0; i < ranges_.size(); ++i) {
        if (group.shares_prefix(ranges_[i].first, ranges_[i].bits)) {
            return interfaces_[i].load(std::memory_order_relaxed);
        }
    }
    return 0;
}

}  // namespace bowline::dataplane::udp
