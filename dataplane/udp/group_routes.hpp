#pragma once

#include <atomic>
#include <span>
#include <vector>

#include "protocol/wire/address.hpp"

namespace bowline::dataplane::udp {

/// The multicast groups that begin with the same `bits`.
struct GroupRange {
    protocol::wire::IpAddress first;
    unsigned bits = 0;

    /// All of the family of `address`.
    [[nodiscard]] static GroupRange all_like(protocol::wire::IpAddress address);
};

/// Through which interface the groups of each range are sent and heard. That is the one to which the kernel has a route
/// for them, unless the route is merely the default; or else the one that has the node's address; or else the default.
class GroupRoutes {
public:
    /// `own`: the node's addresses, which may be wildcards.
    GroupRoutes(std::vector<GroupRange> ranges, std::vector<protocol::wire::IpAddress> own);

    /// Asks the kernel again. One thread at a time.
    void refresh();
    /// The interface's index; 0: there is none, or the group is in no range. Any thread.
    [[nodiscard]] int interface_of(protocol::wire::IpAddress group) const;
    [[nodiscard]] std::span<const GroupRange> ranges() const { return ranges_; }

private:
    std::vector<GroupRange> ranges_;
    std::vector<protocol::wire::IpAddress> own_;
    std::vector<std::atomic<int>> interfaces_;  ///< by range
};

}  // namespace bowline::dataplane::udp
