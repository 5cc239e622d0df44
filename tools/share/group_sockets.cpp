#include "tools/share/group_sockets.hpp"

#include <cerrno>

#include "os/descriptor.hpp"

namespace bowline::tools {

namespace udp = dataplane::udp;

std::vector<std::string> GroupSockets::set(const std::set<udp::Membership>& wanted) {
    std::vector<std::string> warnings;
    for (const udp::Membership& membership : wanted) {
        if (Family& family = families_[membership.group.is_v6() ? 1 : 0]; !family.memberships) {
            const std::string failure = open(family, membership.group.unspecified());
            if (std::exchange(family.failure, failure) != failure && !failure.empty()) {
                warnings.push_back(failure);
            }
        }
    }
    for (Family& family : families_) {
        if (std::optional<std::string> line = family.memberships ? family.memberships->set(wanted) : std::nullopt) {
            warnings.push_back(*std::move(line));
        }
    }
    return warnings;
}

std::string GroupSockets::open(Family& family, protocol::wire::IpAddress any) {
    Result<udp::Socket> socket = udp::open_group_socket(any, options_);
    if (!socket) {
        return socket.error().message;
    }
    std::vector<udp::Socket> sockets;
    sockets.push_back(*std::move(socket));
    Result<std::unique_ptr<udp::Queue>> queue = udp::Queue::make(std::move(sockets), nullptr);
    if (!queue) {
        return queue.error().message;
    }
    if (!port_.set({any, options_.port}, queue->get())) {
        return "cannot watch the socket for multicast groups: " + os::explain_errno(errno);
    }
    family.queue = *std::move(queue);
    family.memberships.emplace(family.queue->sockets().front());
    return {};
}

}  // namespace bowline::tools
