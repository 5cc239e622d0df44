#include "topics/replicas/replica_set.hpp"

#include <utility>

namespace bowline::topics::replicas {

std::size_t ReplicaSet::in_sync_min(std::size_t replicas) const {
    const std::size_t usual = replicas == 2 ? 1 : replicas / 2 + 1;
    const std::size_t chosen = self_.settings().in_sync_min;
    return chosen != 0 ? std::min(chosen, replicas) : usual;
}

std::size_t ReplicaSet::count_heard() const {
    return 1 +
           static_cast<std::size_t>(std::ranges::count_if(others_, [this](const Other& it) { return is_heard(it); }));
}

bool ReplicaSet::is_empty(const Other* replica) const {
    return group_.all([replica](const ReplicaSet& it) {
        const Other* const other = replica != nullptr ? it.named(replica->name) : nullptr;
        return replica == nullptr ? it.self_.log().last() == 0
                                  : other == nullptr || !other->status || other->status->log_end <= 1;
    });
}

const Other* ReplicaSet::present(const Member& member) const {
    return find(
        [&](const Other& it) { return is_heard(it) && it.status->copy == member.copy && it.name == member.name; });
}

const Other* ReplicaSet::heard_leader() const {
    return find([this](const Other& it) { return says(it, Status::kLeads) && it.status->epoch == self_.epoch(); });
}

const Other* ReplicaSet::ahead_in_commits() const {
    return find([this](const Other& other) {
        return other.is_permitted && other.committed.history == history_of(self_.epoch()) &&
               !contains(self_.log().epochs(), self_.log().next(), other.committed) &&
               !protocol::mutated("r41_lacking_claims");
    });
}

const Other* ReplicaSet::better_copy() const {
    const auto rank_in = [](const ReplicaSet& set, const Other* replica) {
        const Other* const other = replica != nullptr ? set.named(replica->name) : nullptr;
        return replica == nullptr                  ? std::pair(set.self_.log().epoch(), set.self_.log().next())
               : other != nullptr && other->status ? other->status->rank()
                                                   : Status().rank();
    };
    const Other* best = nullptr;
    for (const Other& other : others_) {
        const ReplicaSet* deciding = nullptr;
        group_.each([&](const ReplicaSet& it) {
            if (rank_in(it, &other) != rank_in(it, best) &&
                (deciding == nullptr || it.self_.settings().topic < deciding->self_.settings().topic)) {
                deciding = &it;
            }
        });
        if (is_available(other) && deciding != nullptr && rank_in(*deciding, &other) > rank_in(*deciding, best)) {
            best = &other;
        }
    }
    return best;
}

std::vector<Other> ReplicaSet::list(const std::vector<std::string>& names) {
    std::vector<std::string> sorted = names_ = names;
    std::ranges::sort(sorted);
    is_listed_ = has(self_.name());
    hash_ = hash_of(std::to_string(sorted.size()));
    for (const std::string& name : sorted) {
        hash_ = hash_of(name, hash_of(" ", hash_));
        if (name != self_.name() && named(name) == nullptr) {
            others_.push_back({.name = name, .advanced_at = self_.now(), .is_permitted = self_.may_be_replica(name)});
        }
    }
    std::vector<Other> removed;
    for (Other& other : std::exchange(others_, {})) {
        (has(other.name) ? others_ : removed).push_back(std::move(other));
    }
    for (Other& observer : std::exchange(observers_.all(), {})) {
        (is_listed_ && !has(observer.name) ? observers_.all() : removed).push_back(std::move(observer));
    }
    for (PeerIndex peer = 0; peer < self_.node().self(); ++peer) {
        on_hello(peer);
    }
    return removed;
}

void ReplicaSet::on_hello(PeerIndex peer) {
    for (Other& other : others_) {
        if (!other.peer && self_.node().outbox.knows_replicas(peer) && self_.node().name_of(peer) == other.name) {
            other.peer = peer;
            other.owes_status = true;
        }
    }
}

void ReplicaSet::on_new_stream(PeerIndex peer) {
    std::erase_if(observers_.all(), [peer](const Other& it) { return it.peer == peer; });
    for (Other& other : others_) {
        if (other.peer == peer) {
            other.peer.reset();
            other.status.reset();
            other.committed = {};
        }
    }
}

void ReplicaSet::on_rules() {
    const auto judge = [this](Other& other) { other.is_permitted = self_.may_be_replica(other.name); };
    std::ranges::for_each(others_, judge);
    std::ranges::for_each(observers_.all(), judge);
}

bool ReplicaSet::on_status(Time now, PeerIndex peer, const Status& status,
                           const std::optional<CommitPoint>& committed) {
    Other& other = *std::ranges::find(others_, std::optional(peer), &Other::peer);
    if (!other.status || other.status->number != status.number || other.status->epoch != status.epoch) {
        other.advanced_at = now;
    }
    const bool was_partner = is_partner(other);
    other.status = status;
    other.committed = committed.value_or(other.committed);
    other.heard_at = now;
    return !was_partner && is_partner(other);
}

void ReplicaSet::hear_busy() {
    for (Other& other : others_) {
        if (other.status && !protocol::mutated("r44_busy_is_silent")) {  // R44
            other.heard_at = std::max(other.heard_at, earlier(self_.node().outbox.busy_at(*other.peer), self_.now()));
        }
    }
}

void ReplicaSet::excuse(Duration pause) {
    for (Other& other : others_) {
        self_.excuse(other.heard_at, pause);
        self_.excuse(other.advanced_at, pause);
    }
}

[[gnu::noinline]] bool ReplicaSet::puts_off_mark(Other& other) const {
    if (!self_.leads() || self_.is_stopping() || !other.status ||
        !(other.status->has(Status::kHasNoSubscribers) || protocol::mutated("r39_mark_always_waits"))) {
        return false;
    }
    other.mark_due = earlier(other.mark_due, self_.now() + self_.slack());
    if (self_.now() < other.mark_due) {
        self_.node().serve_by(other.mark_due);
    }
    return self_.now() < other.mark_due;
}

void ReplicaSet::send(const Status& common, const std::string& successor, std::optional<PeerIndex> leader) {
    own_ = common;
    for (Other& other : others_) {
        other.extra_flags =
            (successor == other.name ? Status::kTakeOver : 0) | (other.is_permitted ? 0 : Status::kExcludes);
        followed_ = leader == other.peer ? &other : followed_;
        tell_if_due(other, common, self_.leads() || leader == other.peer);
    }
    if (!observers_.all().empty()) [[unlikely]] {
        tell_observers();
    }
}

inline void ReplicaSet::tell_if_due(Other& other, const Status& common, bool is_concerned) {
    Status status = common;
    status.flags |= other.extra_flags;
    const bool has_news =
        (is_concerned || status.flags != other.sent.flags) &&
        (!status.has_state_of(other.sent) || (status.number != other.sent.number && !puts_off_mark(other)));
    if (other.owes_status || has_news) {
        tell(other);
    }
}

[[gnu::noinline]] void ReplicaSet::tell_observers() {
    for (Other& observer : observers_.all()) {
        observer.extra_flags = observer.is_permitted ? 0 : Status::kExcludes;
        if (self_.node().common->is_up[*observer.peer]) {
            tell_if_due(observer, own_, self_.leads() && observer.is_permitted);
        }
    }
}

void ReplicaSet::send_mark() {
    own_.number = self_.commit();
    for (Other& other : others_) {
        if ((other.mark_due.is_never() || other.mark_due <= self_.now()) && !puts_off_mark(other)) {
            tell(other);
        }
    }
    if (!observers_.all().empty()) [[unlikely]] {
        tell_observers();
    }
}

void ReplicaSet::send_ack() {
    if (const std::uint64_t stored = self_.log().stored(); std::exchange(own_.number, stored) != stored) {
        tell(*followed_);
    }
}

[[gnu::noinline]] void ReplicaSet::tell_with_commit_point(const Other& other) const {
    self_.node().outbox.send(
        *other.peer,
        ReplicaStatusFrame{.key = self_.key(), .status = other.sent, .commit_point = self_.log().commit_point()});
}

[[gnu::flatten, gnu::noinline]] void ReplicaSet::tell(Other& other) {
    if (!other.peer || self_.is_blocked(*other.peer, other.blocked_since)) {  // only the last one would count
        return;
    }
    other.sent = own_;
    other.sent.flags |= other.extra_flags;
    other.sent.log_end = self_.log().next();
    other.mark_due = Time::never();
    if (std::exchange(other.owes_status, false)) [[unlikely]] {
        return tell_with_commit_point(other);
    }
    self_.node().outbox.send(*other.peer, BriefStatus{self_.key(), other.sent});
}

void ReplicaSet::check_invariants() const {
    for (const Other& other : others_) {
        BOWLINE_CHECK(has(other.name) && other.name != self_.name());
        BOWLINE_CHECK(other.peer ? at(*other.peer) == &other : !other.status);
    }
    for (const Other& observer : observers_.all()) {
        BOWLINE_CHECK(is_listed_ && !has(observer.name) && observer.peer && observer.status);
    }
}

}  // namespace bowline::topics::replicas
