#include "topics/replicas/operate/trouble.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace bowline::topics::replicas {

namespace {

/// `names`: in quotes.
std::string advice_to_reach(const std::string& names) {
    return fmt::format(
        "this replica does not hear {}, which may be down, be unreachable or have refused this node; look at `bowline "
        "ctl members` and the diagnostic log, here and there; if a machine is lost for good, start a new replica under "
        "its name",
        names);
}

bool advises_loss(const std::string& trouble) {
    return trouble.contains("ctl force-leader") || trouble.contains("journal away");
}

}  // namespace

std::string Trouble::advice_to_force() const {
    if (const Other* const leader = self_.leads() ? nullptr : set_.heard_leader()) {
        return fmt::format("run `bowline ctl force-leader {}` on the leader, '{}'", self_.settings().topic,
                           leader->name);
    }
    const Other* const best = self_.leads() ? nullptr : set_.better_copy();
    const bool lacks_snapshot = best != nullptr ? best->status->has(Status::kLacksSnapshot)
                                                : !self_.leads() && snapshots_.starting_points().is_lacking();
    const std::string flaw = !self_.leads() && set_.is_empty(best) ? ", but no message at all"
                             : lacks_snapshot ? ", but no snapshot from which a program could start"
                                              : "";
    return fmt::format("run `bowline ctl force-leader {}{}` on '{}', which has the best copy of those that are up{}",
                       self_.settings().topic, flaw.empty() ? "" : " --discard-better-copy",
                       best != nullptr ? best->name : self_.name(), flaw);
}

std::optional<std::string> Trouble::with_forcing() const {
    const StartingPoints& points = snapshots_.starting_points();
    if (!self_.settings().retains_since_snapshot || points.has_any()) {
        return std::string();
    }
    if (points.is_awaited()) {
        return std::nullopt;
    }
    return fmt::format(
        "no program could start on this replica, because it lacks message {} of '{}' and has no later snapshot; "
        "start a replica that has one, or to go on without the program's state, add --discard-better-copy",
        self_.log().whole_from() - 1, self_.settings().topic);
}

std::string Trouble::with_record_of(const Other& other, const std::string& lost) const {
    if (other.status->version == 0) {
        return fmt::format("{}, and '{}' has not read one yet; if that lasts, run `bowline ctl replicas` there", lost,
                           other.name);
    }
    const bool may_be_foreign = !keeper_.is_store_empty() && self_.log().epoch() != 0 &&
                                history_of(self_.log().epoch()) != history_of(other.status->epoch);
    return fmt::format("{}, but '{}' has one; give all replicas the same etcd and cluster{}", lost, other.name,
                       may_be_foreign
                           ? ", or if this journal is from another deployment, stop this node and move the journal away"
                           : "");
}

std::string Trouble::without_record() const {
    const bool is_new = self_.log().epoch() == 0 && std::ranges::all_of(set_.others(), [](const Other& it) {
                            return !it.status || it.status->log_epoch == 0;
                        });
    const std::string lost =
        keeper_.is_store_empty() ? "its record is lost" : "its record is older than this replica's log";
    const std::string advice = self_.leads()                    ? "this leader goes on, but no other can take over"
                               : set_.heard_leader() != nullptr ? "the leader goes on, but no other can take over"
                                                                : "nothing is committed until there is one again";
    for (const Other& other : set_.others()) {
        if (!set_.is_heard(other)) {
            return is_new
                       ? fmt::format(
                             "it begins once all its replicas are up, and '{}' is not; start that node with the same "
                             "setting 'replicas', or correct the list",
                             other.name)
                       : fmt::format("{}, and {}; {}", lost, advice, advice_to_reach("'" + other.name + "'"));
        }
        if (!other.status->has(Status::kLacksRecord)) {
            return with_record_of(other, is_new ? "this replica finds no record" : lost);
        }
    }
    if (is_new) {
        return {};
    }
    // A group also needs a replica that is the furthest in every topic.
    const bool are_whole =
        !self_.is_in_group() && set_.was_in_sync() &&
        std::ranges::all_of(set_.others(), [](const Other& it) { return it.status->has(Status::kWasInSync); });
    if (are_whole || keeper_.is_swapping()) {
        return lost +
               ", and the replicas are creating it again; if that lasts, run `bowline ctl replicas` on the others";
    }
    return fmt::format("{}, and a replica may have lost messages; {}; {}", lost, advice, advice_to_force());
}

std::string Trouble::present() const {
    if (std::string own = self_.log().trouble(); !own.empty()) {
        return "this replica stores no messages: " + own;
    }
    if (!set_.is_listed() && !set_.is_observer()) {
        return fmt::format(
            "its record does not list this node as a replica; run `bowline ctl add-replica {0} {1}` or `bowline ctl "
            "replace-replica {0} OLD {1}` on the leader, or take the topic out of this node's setting 'replicas'",
            self_.settings().topic, self_.name());
    }
    if (!self_.is_permitted()) {
        return fmt::format(
            "this node may not publish it, so it neither leads nor follows; add '{}' to `replicate` in its "
            "[[permission]] and reload, or remove this replica",
            self_.name());
    }
    if (set_.is_observer()) {
        return as_observer();
    }
    if (!keeper_.error().empty()) {
        return "its record cannot be read or changed, so no replica can take over, join or be evicted: " +
               keeper_.error();
    }
    if (fitness_.defect() == Defect::unread) {
        return "this replica cannot read the others' frames, because its program leaves too many messages unread; make "
               "the program poll, or subscribe on another node";
    }
    if (std::string others = with_others(); !others.empty()) {
        return others;
    }
    if (keeper_.lacks_record() || !keeper_.record()) {
        return keeper_.lacks_record() ? without_record() : "";
    }
    if (std::string leading = with_leading(); !leading.empty()) {
        return leading;
    }
    if (std::string retention = with_retention(); !retention.empty()) {
        return retention;
    }
    const std::string damage = repair_.trouble();
    return damage.empty() ? snapshots_.trouble() : damage;
}

std::string Trouble::as_observer() const {
    if (const Other* const other = set_.find([this](const Other& it) { return set_.says(it, Status::kExcludes); })) {
        return fmt::format(
            "the rules of '{}' do not let this observer copy it; add '{}' to `replicate` in its [[permission]] there, "
            "and reload",
            other->name, self_.name());
    }
    if (follower_.refuses_leader()) {
        return "the leader lacks committed messages that this observer has; keep a copy of its journal, and start it "
               "with an empty one";
    }
    if (!follower_.hears_leader()) {
        return fmt::format(
            "this observer hears no leader; run `bowline ctl replicas` on the replicas, which must be later than "
            "version 0.6.0, and serve at most {} observers; if they are lost, see docs/operate/SECOND_SITE.md",
            kObserversMax);
    }
    const std::string damage = repair_.trouble();
    return damage.empty() ? snapshots_.trouble() : damage;
}

std::string Trouble::with_retention() const {
    const Other* const other = set_.find([this](const Other& it) {
        return set_.is_heard(it) && self_.node().knows_cause_epochs(*it.peer) &&
               it.status->has(Status::kRetainsSinceSnapshot) != self_.settings().retains_since_snapshot;
    });
    return other == nullptr
               ? ""
               : fmt::format(
                     "'{}' and this node disagree about 'journal_retain_since_snapshot', so one of them may remove "
                     "messages that a snapshot needs; give all replicas the same value",
                     other->name);
}

std::string Trouble::with_others() const {
    const ReplicaSettings& settings = self_.settings();
    const char* const new_setting = self_.is_in_group()               ? "replica_groups"
                                    : settings.is_low_priority        ? "replica_priority"
                                    : settings.retains_since_snapshot ? "journal_retain_since_snapshot"
                                                                      : nullptr;
    if (const Other* const old = new_setting != nullptr ? set_.old_replica() : nullptr) {
        return fmt::format(
            "the setting '{}' cannot be used, because replica '{}' runs Bowline 0.4.0; upgrade that "
            "node, or remove the setting",
            new_setting, old->name);
    }
    for (const Other& other : set_.others()) {
        if (!other.is_permitted) {
            return fmt::format(
                "the replica '{0}' may not publish it, so it gets no messages; add '{0}' to `replicate` in its "
                "[[permission]] and reload, or remove that replica",
                other.name);
        }
        if (set_.says(other, Status::kExcludes)) {
            return fmt::format(
                "the rules of '{}' do not let this node publish it; add '{}' to `replicate` in its [[permission]] "
                "there "
                "and reload, or remove this replica",
                other.name, self_.name());
        }
        if (set_.is_heard(other) && other.status->settings != set_.settings_hash()) {
            return fmt::format(
                "'{}' and this node disagree about 'replicas', 'replica_groups', 'in_sync_min' or "
                "'replicas_in_memory'; give all "
                "replicas the same values",
                other.name);
        }
    }
    const Other* const ahead = self_.leads() ? set_.ahead_in_commits() : nullptr;
    if (ahead != nullptr || follower_.refuses_leader()) {
        return fmt::format(
            "the leader lacks committed messages that '{0}' has, as after a disk was reverted to a snapshot, so '{0}' "
            "does not follow it; to keep those, stop all other replicas, move their journals away, and run `bowline "
            "ctl force-leader {1}` on '{0}'; to keep the leader's, stop '{0}' and move its journal away",
            ahead != nullptr ? ahead->name : self_.name(), self_.settings().topic);
    }
    if (const Other* const rival = self_.leads() ? set_.heard_leader() : nullptr) {
        return fmt::format(
            "'{}' leads in the same epoch as this node, as after etcd was restored during a takeover; {}", rival->name,
            advice_to_force());
    }
    return {};
}

std::string Trouble::with_leading() const {
    const auto counted =
        static_cast<std::size_t>(std::ranges::count_if(keeper_.record()->in_sync, [this](const Member& it) {
            return it == self_.member() || set_.present(it) != nullptr;
        }));
    if (self_.leads() ? counted >= set_.in_sync_min() : follower_.hears_leader()) {
        return {};
    }
    if (self_.leads() || (counted != 0 && set_.count_heard() < set_.in_sync_min())) {
        return fmt::format(
            "nothing is committed, because {} replicas must be up and in sync, but only {} can be counted; start the "
            "others, or {}",
            set_.in_sync_min(), counted,
            self_.leads() ? "replace one" : "start a new replica with an empty journal under the name of a lost one");
    }
    return keeper_.is_swapping() ? "it has no leader yet; this replica is taking over, and waits for the record store"
                                 : without_leader();
}

std::string Trouble::without_leader() const {
    if (fitness_.defect() > Defect::alone) {
        return fmt::format("this replica does not take over, because {}", reason_of(fitness_.defect()));
    }
    const Record& record = *keeper_.record();
    const auto goes_first = [&](const Other& it) {
        return set_.is_available(it) && it.is_in_sync(record) && !it.status->has(Status::kIsLowPriority);
    };
    if (const Other* const first = set_.is_low_priority() ? set_.find(goes_first) : nullptr) {
        return fmt::format("it has no leader yet; this replica has a low priority, and waits for '{}' to take over",
                           first->name);
    }
    std::string unheard;
    std::string changed;
    for (const Member& member : record.in_sync) {
        if (member != self_.member() && set_.present(member) == nullptr) {
            const Other* const other = set_.named(member.name);
            std::string& names = other != nullptr && !set_.is_heard(*other) ? unheard : changed;
            names += (names.empty() ? "'" : ", '") + member.name + "'";
        }
    }
    if (!unheard.empty()) {
        return "no leader is known here, and " + advice_to_reach(unheard);
    }
    const char* const network = "this replica hears no leader; check the network between the replicas";
    if (set_.find([this](const Other& it) {
            return set_.says(it, Status::kHearsLeader) && it.status->epoch >= self_.epoch();
        }) != nullptr) {
        return network;
    }
    if (!record.is_in_sync(self_.member())) {
        const Other* const heir = set_.find([&](const Other& it) { return it.is_in_sync(record); });
        return heir != nullptr
                   ? fmt::format(
                         "it has no leader yet, and '{}' is in sync; if that lasts, run `bowline ctl replicas` there",
                         heir->name)
                   : fmt::format(
                         "it has stopped, because no in-sync copy is left: those of {} may have lost messages, as "
                         "their "
                         "diagnostic logs say; bring an original journal back, or accept a loss and {}",
                         changed, advice_to_force());
    }
    if (const Other* const ahead = set_.ahead_in_commits()) {
        return fmt::format(
            "this replica does not take over, because it lacks committed messages that '{}' has; {}", ahead->name,
            ahead->is_in_sync(record) || !set_.is_heard(*ahead) ? "run `bowline ctl replicas` there"
                                                                : "if no other does, " + advice_to_force());
    }
    if (!changed.empty() && self_.log().is_touched()) {
        return fmt::format(
            "this replica does not take over, because the owner or mode of its files has changed, and the in-sync "
            "copies "
            "of {} may have lost messages; if no other does, {}",
            changed, advice_to_force());
    }
    return network;
}

/// Most trouble passes by itself, as at a start or a failover. So it is reported only once it has lasted,
/// unless messages may be removed meanwhile.
void Trouble::report() {
    const std::string trouble = self_.is_stopping() ? "" : present();
    if (trouble != last_.text) {
        since_ = last_.text.empty() ? self_.now() : since_;
        last_ = {trouble, self_.now(), keeper_.answers()};
    }
    if (trouble == reported_) {
        return;
    }
    if (!trouble.empty() && advises_loss(reported_)) {
        reported_.clear();  // it no longer holds
    }
    const Duration lasting = std::max(Duration::s(1), self_.failover_after() * 2);
    // The first answer may be to a request from before the trouble.
    const bool has_lasted = advises_loss(trouble) ? self_.now() >= std::max(since_, last_.since) + lasting &&
                                                        keeper_.answers() >= last_.answers + 2
                                                  : self_.now() >= since_ + lasting;
    if (trouble.empty() || has_lasted || trouble == with_retention()) {
        reported_ = trouble;
        since_ = self_.now();
        trouble.empty() ? self_.inform("replication works again") : self_.warn(reported_);
    }
}

}  // namespace bowline::topics::replicas
