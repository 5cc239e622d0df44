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
        if (lingers(now, controller, peer)) {
            return false;
        }
        remove(now, controller, peer, Roster::Expected::no);
        return true;
    });
    remove_named(now, controller);
}

bool FolderMembers::lingers(protocol::Time now, const control::Controller& controller, PeerIndex peer) const {
    return controller.associated(peer) && now < controller.changed_at(peer) + linger_;
}

void FolderMembers::remove(protocol::Time now, control::Controller& controller, PeerIndex peer, Roster::Expected most) {
    if (roster_.remove_unless_expected(peer, most)) {
        is_peer_[peer] = false;
        const control::PeerChange change{.peer = peer, .spec = {}};
        controller.change_peers(now, {&change, 1});
    }
}

/// Removes the absent peers that only the program has named, once they are many or a newcomer has found no slot. Only
/// in the second case does it remove those that have never come, since sends to them are refused from then on.
void FolderMembers::remove_named(protocol::Time now, control::Controller& controller) {
    constexpr std::size_t kAlwaysKept = 16;
    const std::uint64_t shortages = roster_.slots().shortages();
    const bool is_short = std::exchange(shortages_seen_, shortages) != shortages;
    const std::size_t kept_max = std::max(kAlwaysKept, roster_.slots().free_count());
    if (!is_short && (now < remove_named_at_ || roster_.slots_in_use() <= kept_max)) {
        return;
    }
    remove_named_at_ = now + protocol::Duration::ms(50);
    const auto kept = roster_.slots().keep_slots();
    std::vector<PeerIndex> gone;
    for (PeerIndex peer = 0; peer < controller.peer_count(); ++peer) {
        const bool is_awaited = controller.in_view(peer) && (!is_short || now < controller.changed_at(peer) + linger_);
        if (is_peer_[peer] && !is_awaited && !controller.is_on_host(peer) && !absent_.contains(peer) &&
            roster_.expected(peer) == Roster::Expected::by_program) {
            gone.push_back(peer);
        }
    }
    if (is_short || gone.size() > kept_max) {
        for (const PeerIndex peer : gone) {
            remove(now, controller, peer, Roster::Expected::by_program);
        }
    }
}

}  // namespace bowline::engine
