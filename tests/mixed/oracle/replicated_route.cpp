#include "tests/mixed/oracle/replicated_route.hpp"

#include <algorithm>
#include <utility>

namespace bowline::mixed {
namespace {

using FaultKind = Fault::Kind;

/// The other end of a one-way cut at `node`, or an empty string if the fault is no such cut.
std::string cut_partner(const Fault& fault, const std::string& node) {
    if (fault.kind != FaultKind::one_way_cut || (fault.node != node && fault.other != node)) {
        return "";
    }
    return fault.node == node ? fault.other : fault.node;
}

/// Whether the fault keeps a replica from storing or passing on messages.
bool hinders_replication(const ReplicaSet& set, const Fault& fault) {
    return set.has(fault.node) && (fault.other.empty() || set.has(fault.other)) &&
           !fault.is_any_of({FaultKind::etcd_cut, FaultKind::clock_skew});
}

/// Whether an earlier fault may have left the replica that has this one as the only copy that is in sync.
bool may_hit_only_copy(const ReplicaSet& set, const Fault& fault) {
    return set.in_sync_min() == 1 &&
           set.run.faults().any_during(fault.begin - kRejoinWithin, fault.begin, [&](const Fault& earlier) {
               return earlier.begin < fault.begin && hinders_replication(set, earlier);
           });
}

/// A replica notices its full disk only when it writes, so topics that are no group pause one after the other.
Duration pause_for_full_disk(const ReplicatedRoute& route, const Fault& fault) {
    if (fault.kind != FaultKind::full_disk || !route.set->has(fault.node)) {
        return {};
    }
    const auto wait_of_leader = [&](const std::string& topic) {
        return route.set->leader_at(topic, fault.begin) == fault.node ? kFullLeaderWaits : Duration();
    };
    const bool pauses_twice = route.topics.size() > 1 && !route.set->is_group;
    return wait_of_leader(route.topics.front()) +
           (pauses_twice ? kGoOnWithin + wait_of_leader(route.topics.back()) : Duration());
}

/// Whether commits still advance, or the lasting fault is so severe that one of them may take kGoOnWithin.
bool is_merely_slow(const ReplicaSet& set) {
    const std::vector<testing::OpenFault> open = set.run.world().faults();
    const auto is_severe = [](const testing::OpenFault& it) {
        return it.fault.share > 0.25 || it.fault.time > 20ms ||
               (it.fault.kind == BOWLINE_FAULT_SLOW_LINK && it.fault.bits_per_second < 1'000'000);
    };
    return set.last_commit + kGoOnWithin / 2 > set.run.now() || std::any_of(open.begin(), open.end(), is_severe);
}

std::string diagnose_topic(const ReplicatedRoute& route, const std::string& topic, const Fault& fault) {
    const ReplicaSet& set = *route.set;
    const ReplicaView view = set.view(topic);
    const bool is_only_copy = view.in_sync == std::set{fault.node};
    const bool leads = view.leader == fault.node || is_only_copy;
    const bool has_led = set.leader_at(topic, fault.begin) == fault.node;
    const bool has_taken_over =
        !has_led && set.was_seen_leading(topic, fault.node) && view.in_sync.contains(fault.node);
    switch (fault.kind) {
        case FaultKind::data_cut:
            return is_only_copy ? "a replica that reaches only etcd has made itself the only copy" : "";
        case FaultKind::full_disk:
            return has_taken_over ? "a follower with a full disk has taken over" : "";
        case FaultKind::one_way_cut:
            if (fault.other == view.leader && fault.node == route.end()) {
                return "it hears a peer that does not hear it";
            }
            return leads && fault.other == route.submitter ? "the only gateway does not hear the leader" : "";
        case FaultKind::stuck_handler:
            return leads ? "a replica whose program takes no messages keeps the lead" : "";
        case FaultKind::slow_program:
        case FaultKind::narrow_link:
        case FaultKind::slow_disk:
        case FaultKind::loss:
            if (!view.in_sync.contains(fault.node) || !is_merely_slow(set)) {
                return "";
            }
            if (fault.kind == FaultKind::slow_program && !has_led) {
                return "a standby whose program is slow stays in sync";
            }
            return leads ? "a slow replica keeps the lead" : "a slow follower stays in sync";
        case FaultKind::repeated_pause:
            return set.has(fault.node) && !leads ? "a follower that keeps pausing rejoins each time" : "";
        default:
            return "";
    }
}

}  // namespace

Path ReplicatedRoute::path(std::function<bool()> is_told) const {
    const auto is_untold = [*this, is_told = std::move(is_told)](const Fault& fault) {
        const std::string leader = set->view(topics.back()).leader;
        const bool is_alone = fault.node == end() && fault.is_any_of({FaultKind::isolation, FaultKind::data_cut});
        const bool lacks_leader = !leader.empty() && cut_partner(fault, end()) == leader;
        return (is_alone || lacks_leader) && !set->has(end()) && !is_told();
    };
    const int commits = static_cast<int>(topics.size());
    return {.name = reader.empty() ? "commits of " + topics.back() : topics.back(),
            .from = submitter,
            .to = end(),
            .links = 4 * commits,
            .disk_works = 2 * commits,
            .is_replicated = true,
            .is_excused_by = [*this](const Fault& fault) { return is_excused_by(fault); },
            .further_pause = [*this](const Fault& fault) { return pause_for_full_disk(*this, fault); },
            .is_untold = is_untold,
            .diagnose = [*this](Rule /*rule*/) { return diagnose(); }};
}

bool ReplicatedRoute::is_excused_by(const Fault& fault) const {
    if (hinders_replication(*set, fault)) {
        const bool are_all_needed = set->in_sync_min() == set->run.plan().replicas.size();
        const bool is_slow_second_copy =
            set->run.plan().replicas.size() == 2 && !set->has_led_during(fault.node, fault) &&
            fault.is_any_of({FaultKind::narrow_link, FaultKind::slow_disk, FaultKind::loss});
        // A reader on a replica reads that replica's copy.
        if (are_all_needed || is_slow_second_copy || may_hit_only_copy(*set, fault) || fault.node == reader) {
            return true;
        }
    }
    // A leader hands over for no reader, and for a gateway only if no other reaches it.
    const auto is_cut_off = [&](const std::string& node) {
        const std::string partner = cut_partner(fault, node);
        return set->has(node) ? set->has(partner) : set->has_led_during(partner, fault);
    };
    return is_cut_off(reader) || (!is_only_gateway && is_cut_off(submitter));
}

bool ReplicatedRoute::can_do_without(const Fault& fault) const {
    return set->run.plan().replicas.size() > 2 && hinders_replication(*set, fault) && fault.other.empty() &&
           fault.node != submitter && fault.node != set->leader_at(topics.front(), fault.begin) &&
           fault.begin == set->run.faults().last_change();
}

std::string ReplicatedRoute::diagnose() const {
    const std::vector<Fault> lasting = set->run.faults().lasting();
    std::string why;
    for (const std::string& topic : topics) {
        if (why.empty() && lasting.size() == 1) {
            why = diagnose_topic(*this, topic, lasting.front());
        }
    }
    return why;
}

}  // namespace bowline::mixed
