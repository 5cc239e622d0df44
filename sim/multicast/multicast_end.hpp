#pragma once

#include <cstddef>
#include <optional>
#include <set>

#include "control/controller.hpp"
#include "dataplane/multicast/setup.hpp"
#include "protocol/wire/group.hpp"
#include "sim/clock.hpp"
#include "sim/multicast/groups.hpp"
#include "sim/network.hpp"

namespace bowline::sim {

/// What the engine does for multicast around the shipping code: it makes the setup, and carries the groups that the
/// topic manager wants to the link layer, or to the node's kernel.
class MulticastEnd {
public:
    MulticastEnd(const MulticastConfig& config, NodeId node, Network& network)
        : config_(config), node_(node), network_(network) {}

    /// For the process that has `controller`. Nothing if it uses no multicast. It has IPv6 groups if it has no IPv4.
    [[nodiscard]] std::optional<dataplane::multicast::Setup> setup(const control::Controller& controller,
                                                                   std::size_t window_pkts);
    /// The control thread's part.
    void tend(Time local, control::Controller& controller);
    [[nodiscard]] bool has_news() const { return has_changed_; }
    /// The process has ended. A switch would forget its groups a few minutes later.
    void end();

private:
    const MulticastConfig config_;
    const NodeId node_;
    Network& network_;
    std::multiset<protocol::wire::Group> groups_;
    bool has_changed_ = false;
};

}  // namespace bowline::sim
