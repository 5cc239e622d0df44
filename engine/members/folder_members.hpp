#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "control/controller.hpp"
#include "dataplane/control_messages.hpp"
#include "engine/members/roster.hpp"
#include "protocol/time.hpp"

namespace bowline::engine {

/// `views = "host"`: decides who the peers are. A node is one while it has a link or the configuration names it. One
/// that has lost its link without a farewell stays for `linger`, as its messages do. One that the program has named
/// stays until slots are short.
///
/// Thread: control.
class FolderMembers {
public:
    /// `roster` has only the configured peers so far, and outlives this object.
    FolderMembers(Roster& roster, protocol::Duration linger);

    /// Before Controller::on_host_link().
    void on_link(protocol::Time now, control::Controller& controller, dataplane::PeerIndex peer);
    void on_link_lost(dataplane::PeerIndex peer) { absent_.insert(peer); }
    /// Adds the peers that the program has named, and removes those that have gone.
    void tend(protocol::Time now, control::Controller& controller);

private:
    void add(protocol::Time now, control::Controller& controller, dataplane::PeerIndex peer);

    [[nodiscard]] bool lingers(protocol::Time now, const control::Controller& controller,
                               dataplane::PeerIndex peer) const;
    void remove(protocol::Time now, control::Controller& controller, dataplane::PeerIndex peer, Roster::Expected most);
    void remove_named(protocol::Time now, control::Controller& controller);

    Roster& roster_;
    protocol::Duration linger_;
    std::vector<bool> is_peer_;  ///< as the controller has it
    std::set<dataplane::PeerIndex> absent_;
    std::uint64_t expectations_seen_ = 0;
    std::uint64_t shortages_seen_ = 0;
    protocol::Time remove_named_at_;
};

}  // namespace bowline::engine
