#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "topics/replicas/group_parts.hpp"
#include "topics/replicas/local_replica.hpp"
#include "topics/replicas/observers.hpp"
#include "topics/replicas/other.hpp"

namespace bowline::topics::replicas {

/// The list of a topic's replicas, and the statuses that this one exchanges with the others.
class ReplicaSet {
public:
    explicit ReplicaSet(const LocalReplica& self) : self_(self) { list(self.settings().replicas); }

    void join(ReplicaSet& other) { group_.add(other); }

    /// The record's, or the setting's until there is a record.
    [[nodiscard]] const std::vector<std::string>& names() const { return names_; }
    [[nodiscard]] bool has(const std::string& name) const { return std::ranges::count(names_, name) != 0; }
    [[nodiscard]] bool is_listed() const { return is_listed_; }
    [[nodiscard]] bool is_observer() const { return !is_listed_ && self_.settings().observes; }
    [[nodiscard]] std::uint64_t hash() const { return hash_; }
    [[nodiscard]] std::size_t in_sync_min(std::size_t replicas) const;
    [[nodiscard]] std::size_t in_sync_min() const { return in_sync_min(names_.size()); }
    /// See Status::settings.
    [[nodiscard]] std::uint64_t settings_hash() const {
        return hash_ + 2 * in_sync_min() + (self_.settings().is_synced ? 1 : 0) + group_hash_;
    }
    /// This replica's. A replica of 0.4.0 would wait for its turn all the same, so it then has the usual one.
    [[nodiscard]] bool is_low_priority() const { return self_.settings().is_low_priority && old_replica() == nullptr; }
    /// See Status::kWasInSync.
    [[nodiscard]] bool was_in_sync() const {
        return self_.log().state().in_sync_among == hash_ && !self_.log().has_failed();
    }

    [[nodiscard]] const std::vector<Other>& others() const { return others_; }
    [[nodiscard]] const Observers& observers() const { return observers_; }
    [[nodiscard]] Observers& observers() { return observers_; }
    [[nodiscard]] bool is_heard(const Other& other) const {
        return other.status && self_.now() < other.heard_at + self_.failover_after();
    }
    /// Whether it is heard, and its status has one of those flags.
    [[nodiscard]] bool says(const Other& other, std::uint64_t flags) const {
        return is_heard(other) && other.status->has(flags);
    }
    /// Whether it is heard, and both nodes' rules let the two work together.
    [[nodiscard]] bool is_partner(const Other& other) const {
        return is_heard(other) && self_.is_permitted() && other.is_permitted && !other.status->has(Status::kExcludes);
    }
    /// Whether it is heard, permitted and not stopping.
    [[nodiscard]] bool is_available(const Other& other) const {
        return is_heard(other) && other.is_permitted && !other.status->has(Status::kIsStopping);
    }
    /// This one included.
    [[nodiscard]] std::size_t count_heard() const;
    /// Whether that replica, or this one for nullptr, has had no message in any topic of its group.
    [[nodiscard]] bool is_empty(const Other* replica) const;

    // — these return nullptr if there is none —

    template <typename Predicate>
    [[nodiscard]] const Other* find(const Predicate& predicate) const {
        const auto found = std::ranges::find_if(others_, predicate);
        return found != others_.end() ? &*found : nullptr;
    }
    [[nodiscard]] const Other* named(const std::string& name) const {
        return find([&](const Other& it) { return it.name == name; });
    }
    [[nodiscard]] const Other* at(PeerIndex peer) const {
        return find([peer](const Other& it) { return it.peer == peer; });
    }
    /// The one that is heard with that copy.
    [[nodiscard]] const Other* present(const Member& member) const;
    /// One that runs version 0.4.0.
    [[nodiscard]] const Other* old_replica() const {
        return find([this](const Other& it) { return it.peer && !self_.node().outbox.knows_order_flow(*it.peer); });
    }
    /// Of this replica's epoch.
    [[nodiscard]] const Other* heard_leader() const;
    /// One that knows a message to be committed which this one lacks (R41).
    [[nodiscard]] const Other* ahead_in_commits() const;
    /// The one with the best copy, if that is better than this one's. In a group, the first topic by name in which two
    /// copies differ decides, so that one is the best of all.
    [[nodiscard]] const Other* better_copy() const;

    /// Takes another list. Returns the replicas that are not on it, and the observers that cease to be such.
    std::vector<Other> list(const std::vector<std::string>& names);
    void on_hello(PeerIndex peer);
    void on_new_stream(PeerIndex peer);
    void on_rules();
    /// Needs at(peer). Returns whether that has become a partner.
    bool on_status(Time now, PeerIndex peer, const Status& status, const std::optional<CommitPoint>& committed);
    /// The same for one of others() that is heard, and a status that has_state_of() its last.
    void on_numbers(Time now, const Other& from, const Status& status) {
        Other& other = others_[static_cast<std::size_t>(&from - others_.data())];
        other.advanced_at =
            std::exchange(other.status->number, status.number) != status.number ? now : other.advanced_at;
        other.status->log_epoch = status.log_epoch;
        other.status->log_end = status.log_end;
        other.heard_at = now;
    }
    void excuse(Duration pause);
    /// Counts the frame `busy` as a repeat of the last status.
    void hear_busy();
    /// Sets `advanced_at` of those for which the predicate holds.
    template <typename Predicate>
    void mark_advanced(Time now, const Predicate& predicate) {
        for (Other& other : others_) {
            other.advanced_at = predicate(other) ? now : other.advanced_at;
        }
    }
    void on_heartbeat() {
        std::ranges::for_each(others_, [](Other& other) { other.owes_status = true; });
        std::ranges::for_each(observers_.all(), [](Other& other) { other.owes_status = true; });
    }
    /// To those for whom it is news, or due. `successor`: who is asked to take over. `leader`: whom this one follows.
    void send(const Status& common, const std::string& successor, std::optional<PeerIndex> leader);

    /// These two do the same for a status that differs from own() only in its numbers.
    void send_mark();
    void send_ack();
    /// The leader of the last send(), until the list changes.
    [[nodiscard]] const Other& followed() const { return *followed_; }
    /// This replica's latest status.
    [[nodiscard]] const Status& own() const { return own_; }

    void check_invariants() const;

private:
    /// Whether a leader's new commit mark waits for later ones, because nobody reads from that follower (R39).
    bool puts_off_mark(Other& other) const;
    /// Sends own(), unless that has to wait.
    void tell(Other& other);
    void tell_if_due(Other& other, const Status& common, bool is_concerned);
    void tell_observers();
    void tell_with_commit_point(const Other& other) const;

    const LocalReplica& self_;
    GroupParts<ReplicaSet> group_{*this};
    std::vector<std::string> names_;
    std::vector<Other> others_;
    Observers observers_{self_};
    Status own_;
    Other* followed_ = nullptr;
    std::uint64_t hash_ = 0;
    const std::uint64_t group_hash_ = self_.is_in_group() ? hash_of(self_.record_name()) : 0;
    bool is_listed_ = false;
};

/// Whether this node is a replica or an observer.
[[nodiscard]] inline bool keeps_copy(const ReplicaSet& set) { return set.is_listed() || set.is_observer(); }

}  // namespace bowline::topics::replicas
