#pragma once

#include <compare>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "dataplane/udp/socket.hpp"
#include "os/descriptor.hpp"
#include "protocol/wire/address.hpp"

namespace bowline::dataplane::udp {

struct Membership {
    protocol::wire::IpAddress group;
    int interface = 0;                      ///< 0: the kernel looks for one
    protocol::wire::IpAddress source = {};  ///< unspecified: any

    auto operator<=>(const Membership&) const = default;
};

/// Returns errno, or 0.
int change_membership(int fd, const Membership& membership, bool joins);

/// The multicast groups that the kernel has joined for a socket, and reports with IGMP or MLD.
///
/// One socket may join only so many: 20 in IPv4, by default. Further ones are held by sockets that receive nothing,
/// and meanwhile the first takes whatever group of this machine comes to its port.
///
/// Thread: one at a time, beside the socket's reader.
class Memberships {
public:
    /// `socket` is from open_group_socket(), and outlives this object.
    explicit Memberships(const Socket& socket) : socket_(socket) {}

    /// Leaves the others, and joins those of the socket's family that are missing, even if they were refused before.
    /// Returns a line for the log if one is refused for a new reason.
    [[nodiscard]] std::optional<std::string> set(const std::set<Membership>& wanted);
    /// For any source.
    [[nodiscard]] bool has(protocol::wire::IpAddress group, int interface) const;

private:
    /// Returns errno, or 0.
    [[nodiscard]] int join(const Membership& membership);
    void drop_idle_holders();

    const Socket& socket_;
    std::vector<os::Descriptor> holders_;
    std::map<Membership, int> joined_;  ///< with the descriptor that has it
    int told_error_ = 0;
};

}  // namespace bowline::dataplane::udp
