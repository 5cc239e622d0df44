#include "engine/members/folder_members.hpp"

#include <algorithm>
#include <utility>

#include "control/peer_change.hpp"
#include "engine/members/reserved_names.hpp"
#include "protocol/wire/control_body.hpp"

namespace bowline::engine {

using dataplane::PeerIndex;

FolderMembers::FolderMembers(Roster& roster, protocol::Duration linger)
    : roster_(roster), linger_(linger), is_peer_(roster.capacity()) {
    std::fill_n(is_peer_.begin(), roster.size(), true);
}

void FolderMembers::on_link(protocol::Time now, control::Controller& controller, PeerIndex peer) {
    absent_.erase(peer);
    add(now, controller, peer);
}

void FolderMembers::add(protocol::Time now, control::Controller& controller, PeerIndex peer) {
    if (is_peer_[peer]) {
        return;
    }
    is_peer_[peer] = true;
    learn_reserved_names(roster_, controller);
    const control::PeerSpec spec{
        .name = *protocol::wire::NodeName::make(roster_.name(peer)), .ip = {}, .static_mac = {}};
    const control::PeerChange change{.peer = peer, .spec = spec};
    roster_.configure(peer, spec);
    controller.change_peers(now, {&change, 1});
}

void FolderMembers::tend(protocol::Time now, control::Controller& controller) {
    if (const std::uint64_t expectations = roster_.expectations();
        std::exchange(expectations_seen_, expectations) != expectations) {
        for (PeerIndex peer = 0; peer < roster_.size(); ++peer) {
            if (roster_.is_configured(peer)) {
                add(now, controller, peer);
            }
        }
    }
    std::erase_if(absent_, [&](PeerIndex peer) {
        if (controller.associated(peer) && now < controller.changed_at(peer) + linger_) {
            return false;
        }
        if (roster_.remove_unless_expected(peer)) {
            is_peer_[peer] = false;
            const control::PeerChange change{.peer = peer, .spec = {}};
            controller.change_peers(now, {&change, 1});
        }
        return true;
    });
}

}  // namespace bowline::engine
