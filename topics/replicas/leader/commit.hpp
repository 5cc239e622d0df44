#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "topics/replicas/leader/in_sync_set.hpp"

namespace bowline::topics::replicas {

/// Where a submission is committed: a leader moves the commit mark to the last message that every in-sync replica has
/// acknowledged in its epoch (R33). The same acknowledgements confirm its *rounds*, which prove that it still leads.
class Commit {
public:
    Commit(LocalReplica& self, const ReplicaSet& set, const RecordKeeper& keeper, const InSyncSet& in_sync)
        : self_(self), set_(set), keeper_(keeper), in_sync_(in_sync) {}

    /// The first number of the leader's epoch; 0 until the log has been told to begin that.
    [[nodiscard]] std::uint64_t first() const { return first_; }
    [[nodiscard]] bool has_committed_inherited() const { return has_committed_inherited_; }
    [[nodiscard]] std::uint64_t round() const { return round_; }
    [[nodiscard]] bool is_confirmed(std::uint64_t round) const {
        return has_committed_inherited_ && confirmed_round_ >= round;
    }
    /// Whether a message that is put in order now cannot be expected to be committed within `life` (R42). It would wait
    /// for a replica that is gone, has been silent for two heartbeats or cannot store it, or an earlier message has
    /// been waiting for that long.
    [[nodiscard]] bool is_stalled(Duration life) const {
        const bool minds_disks = !protocol::mutated("r42_orders_on_full_disk");
        const auto is_stuck = [&](const Member& member) {
            const Other* const other = set_.present(member);
            return other != nullptr ? other->heard_at + self_.interval() * 2 < self_.now() ||
                                          (minds_disks && other->status->has(Status::kCannotStore))
                                    : member.name != self_.name() || (minds_disks && self_.log().cannot_store());
        };
        const std::vector<Member>& in_sync = keeper_.record()->in_sync;
        return in_sync.size() < set_.in_sync_min() || std::ranges::any_of(in_sync, is_stuck) ||
               (minds_disks && awaited_ > self_.commit() &&
                self_.node().clock.now(self_.now()) - awaited_since_ > std::max(life, self_.slack()));
    }
    /// Times the commit of the last message, unless it is timing an earlier one.
    void time_last() {
        if (awaited_ <= self_.commit()) {
            awaited_ = self_.log().last();
            awaited_since_ = self_.now();
        }
    }

    void begin_at(std::uint64_t first) {
        first_ = first;
        awaited_ = 0;
        confirmed_round_ = 0;
        is_steady_ = has_committed_inherited_ = false;
    }
    std::uint64_t begin_round() { return ++round_; }
    /// Needs LocalReplica::is_leading_log().
    void serve() {
        if (!find_awaited(others_)) {
            others_.clear();
            is_steady_ = false;
            return;
        }
        confirmed_round_ = round_;
        for (const Other* const other : others_) {
            confirmed_round_ = std::min(confirmed_round_, other->status->round);
        }
        for (const Member& member : in_sync_.joining()) {
            if (const Other* const other = set_.named(member.name);
                in_sync_.asked().empty() && other->member() == member) {
                others_.push_back(other);
            }
        }
        advance();
        has_committed_inherited_ = self_.commit() + 1 >= first_;
        is_steady_ = has_committed_inherited_ && in_sync_.is_settled();
    }

    /// The followers for which commits wait. Empty unless there are enough, and each acknowledges this leader.
    [[nodiscard]] std::span<const Other* const> all_awaited() const { return others_; }

    // — until the record, or the state of another replica, changes —

    /// Whether commits wait for the in-sync set alone, and all of that acknowledges.
    [[nodiscard]] bool is_steady() const { return is_steady_ && in_sync_.is_settled(); }
    /// Needs is_steady(). nullptr unless commits wait for that peer.
    [[nodiscard]] const Other* awaited(PeerIndex peer) const {
        const auto found = std::ranges::find_if(others_, [peer](const Other* it) { return it->peer == peer; });
        return found != others_.end() ? *found : nullptr;
    }
    /// Needs is_steady(). Moves the mark by the latest acknowledgements.
    void advance() {
        std::uint64_t mark = self_.log().stored();
        for (const Other* const other : others_) {
            mark = std::min(mark, other->status->number);
        }
        self_.raise_commit(mark);
    }
    /// For checks: whether advance() would ask the right replicas.
    [[nodiscard]] bool is_up_to_date() const {
        std::pmr::vector<const Other*> present;
        return !is_steady() || (find_awaited(present) && present == others_);
    }

    void check_invariants() const {
        BOWLINE_CHECK(confirmed_round_ <= round_);
        BOWLINE_CHECK(!has_committed_inherited_ || (self_.leads() && self_.commit() + 1 >= first_));
    }

private:
    /// Lists the followers that are in sync, or may be. False unless there are enough, and each acknowledges this
    /// leader.
    bool find_awaited(std::pmr::vector<const Other*>& found) const {
        const auto acknowledges = [&](const Member& member) {
            const Other* const other = in_sync_.acknowledging(member);
            if (other != nullptr) {
                found.push_back(other);
            }
            return other != nullptr || member.name == self_.name();
        };
        const std::vector<Member>& in_sync = keeper_.record()->in_sync;
        found.clear();
        return in_sync.size() >= set_.in_sync_min() && std::ranges::all_of(in_sync, acknowledges) &&
               (protocol::mutated("r33_joiner_not_awaited") || std::ranges::all_of(in_sync_.asked(), acknowledges));
    }

    LocalReplica& self_;
    const ReplicaSet& set_;
    const RecordKeeper& keeper_;
    const InSyncSet& in_sync_;
    std::pmr::vector<const Other*> others_{self_.node().memory};  ///< for which commits wait, as of the last serve()
    bool is_steady_ = false;
    std::uint64_t first_ = 0;
    std::uint64_t round_ = keeper_.first_round();
    std::uint64_t confirmed_round_ = 0;
    std::uint64_t awaited_ = 0;
    Time awaited_since_;
    bool has_committed_inherited_ = false;
};

}  // namespace bowline::topics::replicas
