#include "tests/mixed/oracle/replicated_route.hpp"

#include <algorithm>
#include <deque>
#include <utility>

#include "tests/mixed/oracle/times.hpp"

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

/// Whether the fault is a cut from etcd, during which its node starts, or a replica that was gone before returns. The
/// two need etcd to meet.
bool prevents_meeting(const ReplicaSet& set, const Fault& fault) {
    const auto ends_within = [&](const Fault& other) {
        return other.ends_process() && fault.begin <= other.end && other.end < fault.end &&
               (other.node == fault.node || (set.has(other.node) && other.begin <= fault.begin));
    };
    const std::deque<Fault>& all = set.run.faults().all();
    return fault.kind == FaultKind::etcd_cut && set.run.plan().has_etcd() &&
           std::any_of(all.begin(), all.end(), ends_within);
}

/// Whether the fault keeps a replica from storing or passing on messages.
bool hinders_replication(const ReplicaSet& set, const Fault& fault) {
    return set.has(fault.node) && (fault.other.empty() || set.has(fault.other)) &&
           fault.kind != FaultKind::clock_skew && (fault.kind != FaultKind::etcd_cut || prevents_meeting(set, fault));
}

/// Whether an earlier fault of another replica may have left this one as the only copy that is in sync. A replica that
/// has failed again and again stays out for up to as long as that has gone on.
bool may_hit_only_copy(const ReplicaSet& set, const Fault& fault) {
    const std::deque<Fault>& all = set.run.faults().all();
    return set.in_sync_min() == 1 && std::any_of(all.begin(), all.end(), [&](const Fault& earlier) {
               return earlier.begin < fault.begin && (earlier.node != fault.node || !earlier.other.empty()) &&
                      hinders_replication(set, earlier) &&
                      (earlier.end == kNever || set.back_in_sync_at(earlier) >= fault.begin);
           });
}

/// Whether the fault is a cut between the leaders of a service's input and results, and no other node has an instance.
bool splits_service(const ReplicatedRoute& route, const Fault& fault) {
    const auto leader_of = [&](const std::string& topic) {
        return route.set->leader_at(topic, std::min(fault.end, route.set->run.now()));
    };
    const std::string partner = cut_partner(fault, leader_of(route.topics.front()));
    return !route.set->is_group && !partner.empty() && partner == leader_of(route.topics.back()) &&
           std::ranges::none_of(route.instances, [&](const std::string& it) { return cut_partner(fault, it).empty(); });
}

/// Whether a replica has taken over while it left the reader's own messages unread. The reader's request waits behind
/// them.
bool delays_new_readers(const ReplicatedRoute& route, const Fault& fault) {
    const std::string& topic = route.topics.back();
    // A program that takes nothing does not get `leadership_gained` either.
    const bool leads = route.set->leader_at(topic, std::min(fault.end, route.set->run.now())) == fault.node ||
                       route.set->view(topic).leader == fault.node;
    return fault.is_any_of({FaultKind::slow_program, FaultKind::stuck_handler}) && leads &&
           route.set->leader_at(topic, fault.begin) != fault.node &&
           route.set->run.node(fault.node).publishers.contains(route.reader);
}

}  // namespace

Path ReplicatedRoute::path(std::function<bool()> is_told) const {
    const auto is_untold = [*this, is_told = std::move(is_told)](const Fault& fault) {
        const std::string leader = set->view(topics.back()).leader;
        const bool is_alone = fault.node == end() && fault.is_any_of({FaultKind::isolation, FaultKind::data_cut});
        const bool lacks_leader = !leader.empty() && cut_partner(fault, end()) == leader;
        const Time started = set->run.node(end()).started;
        const bool awaits_first_leader = started >= fault.begin && set->run.now() < started + kFirstLeaderWithin;
        return (is_alone || lacks_leader) && !set->has(end()) && !awaits_first_leader && !is_told();
    };
    const int commits = static_cast<int>(topics.size());
    return {.name = reader.empty() ? "commits of " + topics.back() : topics.back(),
            .from = submitter,
            .to = end(),
            .links = 4 * commits,
            .disk_works = 2 * commits,
            .is_replicated = true,
            .is_excused_by = [*this](const Fault& fault) { return is_excused_by(fault); },
            .is_untold = is_untold};
}

bool ReplicatedRoute::is_excused_by(const Fault& fault) const {
    if (hinders_replication(*set, fault)) {
        const bool are_all_needed = set->in_sync_min() == set->run.plan().replicas.size();
        // Lag alone does not leave one copy, so commits wait for it even after it has handed over.
        const bool is_slow_second_copy =
            set->run.plan().replicas.size() == 2 &&
            fault.is_any_of({FaultKind::narrow_link, FaultKind::slow_disk, FaultKind::loss});
        // A leader judges its link only by the followers that it hears (docs/operate/SICK_MEMBERS.md).
        const bool hides_followers = fault.queue_delay > kFailoverAfter && set->has_led_during(fault.node, fault);
        // A reader on a replica reads that replica's copy.
        if (are_all_needed || is_slow_second_copy || hides_followers || may_hit_only_copy(*set, fault) ||
            fault.node == reader) {
            return true;
        }
    }
    if (splits_service(*this, fault) || delays_new_readers(*this, fault) ||
        ((fault.node == submitter || fault.node == reader) && prevents_meeting(*set, fault))) {
        return true;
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

}  // namespace bowline::mixed
