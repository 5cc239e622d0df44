#include "topics/replicas/snapshots/starting_points.hpp"

#include <algorithm>

#include "protocol/mutant.hpp"

namespace bowline::topics::replicas {

/// A forced leader's history claims only what that leader knew to be committed. The epoch proves more: two logs that
/// have a number in the same epoch agree up to it.
bool StartingPoints::has_message_of(SnapshotId id) const {
    return id.number < log_.next() && !log_.epochs().empty() && epoch_at(log_.epochs(), id.number).epoch == id.epoch &&
           !protocol::mutated("r44_valid_by_commit_point");
}

bool StartingPoints::is_valid(SnapshotId id) const {
    return id.number != 0 && (survives(log_.summary().histories(), id.history, id.number) || has_message_of(id));
}

bool StartingPoints::is_reached(SnapshotId id) const {
    return has_message_of(id) || (is_valid(id) && id.number <= log_.committed());
}

bool StartingPoints::is_within_reach(SnapshotId id) const {
    return is_reached(id) ||
           (is_valid(id) && (self_.leads() ? id.number < log_.next() : set_.heard_leader() != nullptr));
}

SnapshotId StartingPoints::newest(std::uint64_t end) const {
    const auto found =
        std::ranges::find_if(store_.kept(), [&](SnapshotId id) { return id.number < end && is_usable(id); });
    return found != store_.kept().end() ? *found : SnapshotId();
}

bool StartingPoints::is_awaited() const {
    if (has_any()) {
        return false;
    }
    const Other* const leader = set_.heard_leader();
    return !store_.is_listed() || (leader != nullptr && set_.is_partner(*leader) && exchange_.awaits_list(*leader)) ||
           exchange_.may_get([this](SnapshotId id) { return is_within_reach(id) && is_continued(id); });
}

/// Only a copy that is not in sync, and that has acknowledged nothing to this leader, may give up its log.
std::optional<bool> StartingPoints::needs_whole_log(const Other& leader, std::uint64_t agreed,
                                                    const RecordKeeper& keeper) const {
    const std::uint64_t from = std::min(log_.whole_from(), agreed);
    if (from == 1 || log_.stored_epoch() >= self_.epoch() || !self_.settings().retains_since_snapshot ||
        !leader.status->has(Status::kRetainsSinceSnapshot)) {
        return false;
    }
    if (std::max(newest(agreed).number, exchange_.newest_of(leader).value_or(0)) + 1 >= from ||
        leader.status->has(Status::kLacksSnapshot) || keeper.lacks_record()) {
        return false;
    }
    if (!store_.is_listed() || exchange_.awaits_list(leader) || !keeper.record() ||
        keeper.record()->epoch != self_.epoch()) {
        return std::nullopt;
    }
    return !keeper.record()->is_in_sync(self_.member());
}

}  // namespace bowline::topics::replicas
