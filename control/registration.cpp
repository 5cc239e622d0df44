#include "control/registration.hpp"

#include <fmt/format.h>

namespace bowline::control {

using protocol::Time;

Registration::Action Registration::decide(Time now, std::span<const MemberEntry> entries, Peers peers) {
    const MemberEntry* own = nullptr;
    const MemberEntry* rival = nullptr;  // the one written last
    for (const MemberEntry& entry : entries) {
        const bool same_key = self_.public_key && entry.public_key == self_.public_key;
        if (!entry.is_node() || (entry.name != self_.name && !entry.shares_address(self_) && !same_key)) continue;
        if (entry.name == self_.name && entry.incarnation == self_.incarnation) {
            own = &entry;
        } else if (rival == nullptr || entry.modified > rival->modified) {
            rival = &entry;
        }
    }
    const bool refreshes = std::exchange(is_refresh_due_, false);
    if (state_ == State::standing_by) {
        if (rival != nullptr) return own != nullptr ? Action::withdraw : Action::none;
        state_ = State::joining;
        join_at_ = Time::never();
    }
    if (own == nullptr || own->ip != self_.ip || own->ip6 != self_.ip6 || own->port != self_.port ||
        own->mac != self_.mac || own->public_key != self_.public_key || own->full_at != self_.full_at) {
        return Action::write;
    }

    join_at_ = earlier(join_at_, now + kDefenceWithin);
    if (rival == nullptr || join_at_ <= now) state_ = State::member;
    if (rival != nullptr && rival->modified > own->created) return contest(now, *own, *rival, peers);
    conflict_.clear();
    give_way_at_ = Time::never();
    return refreshes ? Action::write : Action::none;
}

Registration::Action Registration::contest(Time now, const MemberEntry& own, const MemberEntry& rival, Peers peers) {
    give_way_at_ = peers == Peers::all_silent ? earlier(give_way_at_, now + patience_) : Time::never();
    const bool gives_way = peers != Peers::some_answer && (rival.created < own.created || give_way_at_ <= now);
    const char* shared = "key";
    if (rival.name == self_.name) {
        shared = "name";
        conflict_ = fmt::format("the name '{}' is also used by the node at {}", self_.name,
                                rival.address().to_string(self_.port));
    } else if (rival.shares_address(self_)) {
        shared = "address";
        conflict_ = fmt::format("the address {} is also used by node '{}'",
                                (rival.has(self_.ip) ? self_.ip : *self_.ip6).to_string(), rival.name);
    } else {
        conflict_ = fmt::format("'{}' and '{}' have the same key, and each node needs its own", self_.name, rival.name);
    }
    conflict_ += fmt::format(
        "; this node {}. If one has replaced the other, stop the one that you no longer need. "
        "Otherwise give one of them another `{}`",
        gives_way ? "gives way" : "stays", shared);
    if (gives_way) {
        state_ = State::standing_by;
        give_way_at_ = Time::never();
        return Action::withdraw;
    }
    return rival.created > own.modified ? Action::write : Action::none;
}

}  // namespace bowline::control
