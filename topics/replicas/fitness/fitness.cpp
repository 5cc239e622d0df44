#include "topics/replicas/fitness/fitness.hpp"

#include <algorithm>
#include <utility>

namespace bowline::topics::replicas {

const char* reason_of(Defect defect) {
    switch (defect) {
        case Defect::none:
            break;
        case Defect::no_store:
            return "it cannot read or change the record";
        case Defect::slow_reader:
        case Defect::unread:
            return "its program leaves too many messages unread";
        case Defect::slow:
            return "commits wait too long for its disk, its network or its program";
        case Defect::bad_link:
            return "its network loses or delays many packets";
        case Defect::alone:
            return "it exchanges packets with no other machine";
        case Defect::no_room:
        case Defect::dead_disk:
            return "its disk takes no messages";
    }
    return "";
}

Defect Fitness::defect() const {
    Defect worst = Defect::none;
    group_.each([&](const Fitness& it) { worst = std::max(worst, it.defect_); });
    return worst;
}

void Fitness::serve(Time leader_heard_at, bool is_heartbeat) {
    watch_disk();
    try_disk(!self_.leads() && keeper_.record() && self_.now() >= leader_heard_at + self_.interval() * 2 &&
             keeper_.record()->is_in_sync(self_.member()));
    is_alone_ = (is_heartbeat || is_alone_) && is_alone(is_heartbeat);
    // If its successor is no better, the load is too high for all, and another change of the leader would not help.
    if (slowness_.is_waiting(self_.now()) && !protocol::mutated("r53_slow_leaders_take_turns")) {
        if (const Other* const leader = set_.heard_leader();
            leader != nullptr && leader->status->has(Status::kIsUnfit)) {
            slowness_.prolong(self_.now());
        }
    }
    defect_ = find_defect();
}

Defect Fitness::find_defect() const {
    const Time now = self_.now();
    const Contacts& contacts = self_.node().common->contacts;
    const auto is_blocked = [&](const Other& it) { return it.peer && contacts.is_blocked(now, *it.peer); };
    const bool is_any_blocked = contacts.is_any_blocked(now) && !protocol::mutated("r53_unread_is_fit");
    if (self_.log().has_failed() || now >= stored_at_ + std::max(self_.patience(), Duration::s(1))) {
        return Defect::dead_disk;
    }
    if (self_.log().cannot_store() || has_trial_failed_) {
        return Defect::no_room;
    }
    if (is_any_blocked && set_.find(is_blocked) != nullptr) {
        return Defect::unread;
    }
    if (is_alone_) {
        return Defect::alone;
    }
    if (link_.is_bad()) {
        return Defect::bad_link;
    }
    if (slowness_.is_waiting(now) && (!self_.leads() || now < slow_at_ + self_.patience())) {
        return Defect::slow;
    }
    if (is_any_blocked) {
        return Defect::slow_reader;
    }
    return keeper_.error().empty() || protocol::mutated("r53_no_store_is_fit") ? Defect::none : Defect::no_store;
}

void Fitness::watch_link(bool is_heartbeat) {
    if (link_.serve(is_heartbeat) && link_.is_bad() && self_.leads()) {
        on_slow_commit();
    }
}

void Fitness::on_slow_commit() {
    if (slowness_.is_waiting(self_.now()) && self_.now() < slow_at_ + self_.patience()) {
        slowness_.prolong(self_.now());
    } else {
        slowness_.on_failure(self_.now(), self_.patience(), 8);
    }
    slow_at_ = self_.now();
}

void Fitness::watch_disk() {
    const ReplicaLog& log = self_.log();
    if (log.is_ready() && (std::exchange(stored_, log.stored()) != stored_ || stored_ + 1 == log.next())) {
        stored_at_ = self_.now();
    }
}

void Fitness::try_disk(bool may_claim_soon) {
    if (const std::optional<journal::Outcome<void>> outcome = trial_.take()) {
        has_trial_failed_ = outcome->is(journal::Fault::Kind::full);
        next_trial_at_ = self_.now() + self_.interval() * 2;
    }
    if ((may_claim_soon || has_trial_failed_) && !trial_.is_running() && next_trial_at_ <= self_.now() &&
        self_.log().is_ready() && !self_.is_stopping() && !protocol::mutated("r53_disk_untried")) {
        trial_.start(self_.log().files(), try_write);
    }
}

/// Whichever of two replicas reaches a witness goes on after `failover_after`, so the other need not hold back for
/// long. It must not do so for ever, because the witnesses may have failed with the other replica.
bool Fitness::is_alone(bool is_heartbeat) const {
    Time heard_at = self_.started_at();
    for (const Other& other : set_.others()) {
        heard_at = std::max(heard_at, other.heard_at);
    }
    const Time overdue_at = heard_at + self_.interval() * 2;
    const Time until = heard_at + self_.failover_after() + self_.interval() * 3;
    if (self_.now() < overdue_at || self_.now() >= until || !set_.is_listed() ||
        protocol::mutated("r53_alone_is_fit")) {
        return false;
    }
    Contacts& contacts = self_.node().common->contacts;
    Outbox& outbox = self_.node().outbox;
    if (contacts.reached_at(outbox) >= overdue_at) {
        return false;
    }
    for (PeerIndex peer = 0; peer < outbox.self(); ++peer) {
        if (set_.at(peer) == nullptr && contacts.is_witness(outbox, peer, heard_at)) {
            if (is_heartbeat) {
                contacts.ping(self_.now(), outbox);
            }
            self_.node().serve_by(until);
            return true;
        }
    }
    return false;
}

}  // namespace bowline::topics::replicas
