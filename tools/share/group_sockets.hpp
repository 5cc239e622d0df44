#pragma once

#include <array>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/udp/memberships.hpp"
#include "dataplane/udp/queue.hpp"
#include "dataplane/udp/socket.hpp"
#include "tools/share/member_sockets.hpp"

namespace bowline::tools {

/// The sockets on which `bowline share --device udp` hears its members' multicast groups, once for all of them. A
/// family's socket is opened when its first group is joined.
///
/// Thread: the control thread of `share`.
class GroupSockets {
public:
    /// `port` reads the sockets, and outlives this object. `options.port` is that of the groups.
    GroupSockets(MemberSockets& port, dataplane::udp::SocketOptions options)
        : port_(port), options_(std::move(options)) {}

    /// Leaves the others, and tries those again that have been refused. Returns warnings.
    [[nodiscard]] std::vector<std::string> set(const std::set<dataplane::udp::Membership>& wanted);

private:
    struct Family {
        std::unique_ptr<dataplane::udp::Queue> queue;
        std::optional<dataplane::udp::Memberships> memberships;
        std::string failure;  ///< the last that was told
    };

    /// Returns what has failed, if anything.
    [[nodiscard]] std::string open(Family& family, protocol::wire::IpAddress any);

    MemberSockets& port_;
    dataplane::udp::SocketOptions options_;
    std::array<Family, 2> families_;
};

}  // namespace bowline::tools
