#include "dataplane/udp/memberships.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <system_error>
#include <utility>

#include <netinet/in.h>
#include <sys/socket.h>

#include "dataplane/udp/socket_address.hpp"

namespace bowline::dataplane::udp {
namespace {

bool has_no_room(int error) { return error == ENOBUFS || error == ENOMEM; }

std::string cannot_join(protocol::wire::IpAddress group, int error) {
    const std::string name = group.to_string();
    const std::string advice =
        error == ENODEV ? "give `address`, or name the interface: ip route add " + name + " dev INTERFACE" +
                              (group.is_v6() ? " table local" : "") + ", with the whole prefix of `multicast`"
        : has_no_room(error) ? "raise the sysctls net.ipv4.igmp_max_memberships and net.core.optmem_max"
        : error == EMFILE    ? "raise the limit (ulimit -n)"
                             : "check what this process is allowed";
    return "cannot join the multicast group " + name + " (" + std::generic_category().message(error) +
           "), so its topics come by unicast; " + advice;
}

}  // namespace

int change_membership(int fd, const Membership& membership, bool joins) {
    const SocketAddress group = SocketAddress::of(membership.group, 0);
    const auto set = [&](int option, const auto& request) {
        const int level = membership.group.is_v6() ? SOL_IPV6 : SOL_IP;
        return setsockopt(fd, level, option, &request, sizeof request) == 0 ? 0 : errno;
    };
    if (membership.source.is_unspecified()) {
        group_req request{};
        request.gr_interface = static_cast<std::uint32_t>(membership.interface);
        std::memcpy(&request.gr_group, &group, group.size());
        return set(joins ? MCAST_JOIN_GROUP : MCAST_LEAVE_GROUP, request);
    }
    const SocketAddress source = SocketAddress::of(membership.source, 0);
    group_source_req request{};
    request.gsr_interface = static_cast<std::uint32_t>(membership.interface);
    std::memcpy(&request.gsr_group, &group, group.size());
    std::memcpy(&request.gsr_source, &source, source.size());
    return set(joins ? MCAST_JOIN_SOURCE_GROUP : MCAST_LEAVE_SOURCE_GROUP, request);
}

bool Memberships::has(protocol::wire::IpAddress group, int interface) const {
    const auto first = joined_.lower_bound({group, interface, protocol::wire::IpAddress::from_words({})});
    return first != joined_.end() && first->first.group == group && first->first.interface == interface;
}

std::optional<std::string> Memberships::set(const std::set<Membership>& wanted) {
    const bool had_holders = !holders_.empty();
    std::erase_if(joined_, [&](const auto& joined) {
        if (wanted.contains(joined.first)) {
            return false;
        }
        change_membership(joined.second, joined.first, false);  // its interface may be gone
        return true;
    });
    std::optional<std::string> line;
    int first_error = 0;
    for (const Membership& membership : wanted) {
        const bool is_missing = membership.group.is_v6() == socket_.address.is_v6() && !joined_.contains(membership);
        if (const int error = is_missing ? join(membership) : 0; error != 0 && first_error == 0) {
            first_error = error;
            line = cannot_join(membership.group, error);
        }
    }
    drop_idle_holders();
    if (const int takes_all = holders_.empty() ? 0 : 1; had_holders != (takes_all != 0)) {
        const bool is_v6 = socket_.address.is_v6();
        setsockopt(socket_.fd.get(), is_v6 ? SOL_IPV6 : SOL_IP, is_v6 ? IPV6_MULTICAST_ALL : IP_MULTICAST_ALL,
                   &takes_all, sizeof takes_all);
    }
    return std::exchange(told_error_, first_error) != first_error ? line : std::nullopt;
}

int Memberships::join(const Membership& membership) {
    const auto join_on = [&](const os::Descriptor& holder) {
        const int error = change_membership(holder.get(), membership, true);
        if (error == 0) {
            joined_[membership] = holder.get();
        }
        return error;
    };
    int error = join_on(socket_.fd);
    for (auto holder = holders_.rbegin(); has_no_room(error) && holder != holders_.rend(); ++holder) {
        error = join_on(*holder);
    }
    if (!has_no_room(error)) {
        return error;
    }
    os::Descriptor holder(socket(membership.group.is_v6() ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    if (error = holder ? join_on(holder) : errno; error == 0) {
        holders_.push_back(std::move(holder));
    }
    return error;
}

void Memberships::drop_idle_holders() {
    std::erase_if(holders_, [this](const os::Descriptor& holder) {
        return std::ranges::none_of(joined_, [&](const auto& joined) { return joined.second == holder.get(); });
    });
}

}  // namespace bowline::dataplane::udp
