#include "topics/replicas/leader/in_sync_set.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace bowline::topics::replicas {

bool InSyncSet::is_failing(const Member& member) const {
    return group_.any(
        [&](const InSyncSet& it) { return (&it == this || it.self_.leads()) && it.is_failing_here(member); });
}

bool InSyncSet::has_caught_up(const Member& member) const {
    const Other* const other = std::ranges::count(joining_, member) != 0 ? acknowledging(member) : nullptr;
    return other != nullptr && other->status->number >= self_.commit();
}

bool InSyncSet::is_failing_here(const Member& member) const {
    const Other* const other = set_.named(member.name);
    if (other == nullptr || protocol::mutated("r34_never_evicts")) {
        return false;
    }
    if (other->is_permitted && !set_.is_heard(*other)) {
        return self_.now() >= std::max(other->heard_at, leading_since_) + self_.failover_after();
    }
    return !set_.is_available(*other) || other->status->copy != member.copy ||
           self_.now() >= other->advanced_at + self_.patience();
}

void InSyncSet::begin_leading(Time now) {
    leading_since_ = now;
    set_.mark_advanced(now, [](const Other& /*other*/) { return true; });
}

/// A follower joins in two steps. Commits wait for it once it is less than a heartbeat behind, since it might otherwise
/// never reach a moving commit mark. When it has, the swap adds it.
void InSyncSet::serve(std::uint64_t round, bool is_heartbeat) {
    const Record& record = *keeper_.record();
    set_.mark_advanced(self_.now(), [&](const Other& other) {
        const Status* const ack = ack_of(other);
        return !self_.is_leading_log() ||
               (ack != nullptr && ack->number >= self_.log().stored() && ack->round == round);
    });
    std::vector<Member> added;
    for (const Other& other : set_.others()) {
        const Status* const ack = self_.is_leading_log() && !other.is_in_sync(record) ? ack_of(other) : nullptr;
        const Member member = ack != nullptr ? other.member() : Member();
        const bool joins = ack != nullptr && !is_failing(member) && keeper_.error().empty() &&
                           !keeper_.lacks_record() &&
                           (std::ranges::count(joining_, member) != 0 || ack->number >= join_marks_[other.name]);
        stop_joining(other.name);
        if (joins) {
            joining_.push_back(member);
        }
        if (joins && group_.all([&](const InSyncSet& it) {
                return it.has_caught_up(member) || (&it != this && protocol::mutated("r45_joins_by_one_topic"));
            })) {
            added.push_back(member);
        }
        if (is_heartbeat) {
            join_marks_[other.name] = self_.commit();
        }
    }
    if (keeper_.may_ask() && !keeper_.lacks_record() &&
        (!added.empty() || !asked_.empty() ||
         std::ranges::any_of(record.in_sync, [this](const Member& it) { return is_failing(it); }))) {
        ask_for_swap(added);
    }
}

void InSyncSet::ask_for_swap(const std::vector<Member>& added) {
    const Record& record = *keeper_.record();
    Record wanted = record;
    ++wanted.version;
    for (const Member& member : added) {
        std::erase_if(wanted.in_sync, [&](const Member& it) { return it.name == member.name; });
        wanted.in_sync.push_back(member);
    }
    for (const Member& member : record.in_sync) {
        if (wanted.in_sync.size() > set_.in_sync_min() && is_failing(member) &&
            std::erase(wanted.in_sync, member) != 0 && keeper_.error().empty()) {
            const char* const why =
                self_.may_be_replica(member.name) ? "has stopped, is silent or is too slow" : "may not publish it";
            self_.warn(fmt::format("replica '{}' {}, so it leaves the in-sync set", member.name, why));
        }
    }
    if (wanted.in_sync == record.in_sync && asked_.empty()) {
        return;
    }
    for (const Member& member : added) {
        if (std::ranges::count(asked_, member) == 0) {
            group_.each([&](InSyncSet& it) { it.asked_.push_back(member); });
            self_.inform(fmt::format("replica '{}' has caught up, and joins the in-sync set", member.name));
        }
    }
    keeper_.ask(std::move(wanted));
}

}  // namespace bowline::topics::replicas
