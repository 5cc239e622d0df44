#include "sim/replicas/copy_oracle.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "journal/paths.hpp"
#include "journal/reader.hpp"

namespace bowline::sim {

bool CopyOracle::may_lack_unnoticed(NodeId node) const {
    const auto made_good = restores_made_good_.find(node);
    return world_.machines[node]->unnoticed_restores() !=
           (made_good != restores_made_good_.end() ? made_good->second : 0);
}

void CopyOracle::watch_disks(NodeId node, const topics::replicas::Replica& replica,
                             const topics::replicas::Record* record) {
    const topics::replicas::ReplicaLog& log = replica.log();
    const Time now = world_.clock.now();
    const Duration to_hear = replica.local().failover_after();
    Copy& copy = copies_[node];
    const bool is_full = log.is_ready() && replica.local().settings().is_synced &&
                         log.stage().journal->state == topics::JournalLink::State::full;
    copy.full_since = is_full ? earlier(copy.full_since, now) : Time::never();
    // Only until its last poll: a replica may stop, and get room meanwhile.
    const auto is_needed_and_full = [&](const auto& it) {
        return it.second.full_since <= now && it.second.full_since + to_hear <= it.second.polled_at &&
               record != nullptr && record->epoch == replica.epoch() &&
               std::ranges::count(record->in_sync, world_.names[it.first], &topics::replicas::Member::name) != 0;
    };
    const bool is_blocked = replica.leads() && (is_full || std::ranges::any_of(copies_, is_needed_and_full));
    if (std::exchange(copy.is_blocked, is_blocked) && is_blocked && now < copy.polled_at + to_hear / 2) {
        for (std::uint64_t number = copy.next; number < log.next(); ++number) {
            committed_.on_taken_while_blocked(number, static_cast<std::int64_t>(time_of_day(now)));
        }
    }
}

std::string CopyOracle::on_poll(NodeId node, const topics::replicas::Replica& replica,
                                const topics::replicas::Record* record) {
    const topics::replicas::ReplicaLog& log = replica.log();
    Copy& copy = copies_[node];
    if (log.has_failed() && log.trouble().starts_with(topics::replicas::kFailedCheck)) {
        return log.trouble();
    }
    watch_disks(node, replica, record);
    copy.polled_at = world_.clock.now();
    copy.next = log.next();
    highest_next_ = std::max(highest_next_, copy.next);
    for (NodeId other = 0; record != nullptr && other != world_.names.size(); ++other) {
        if (std::ranges::count(record->replicas, world_.names[other]) == 0) {
            ever_unlisted_.insert(other);
        }
    }
    const std::uint64_t history = topics::replicas::history_of(replica.epoch());
    const bool is_in_sync = record != nullptr && record->is_in_sync(replica.member());
    if (!is_in_sync && replica.commit() == 0 && replica.local().settings().retains_since_snapshot) {
        copy.known = 0;  // it has set its log aside for lack of a snapshot
    }
    copy.known = std::max(std::exchange(copy.history, history) == history ? copy.known : 0, replica.commit());
    if (copy.next <= copy.known) {
        return fmt::format("it has deleted message {}, which it knew to be committed", copy.next);
    }
    const bool lacks = history == committed_.history() && copy.next <= committed_.committed();
    Machine& machine = *world_.machines[node];
    if (!lacks && history == committed_.history()) {
        restores_made_good_[node] = machine.unnoticed_restores();
    }
    const bool may_take_over = is_in_sync && topics::replicas::history_of(record->epoch) == committed_.history() &&
                               copy.next <= committed_.committed();
    // Where the record or the files mislead a replica, the others have to keep it from leading. Two that are
    // misled can elect each other.
    const bool is_misled = may_lack_unnoticed(node) || committed_.was_store_restored;
    const bool is_taking_over = replica.leads() && log.epoch() != replica.epoch();
    const auto may_lack = [this](const auto& it) { return may_lack_unnoticed(it.first); };
    if (may_take_over && (!is_misled || (is_taking_over && std::ranges::count_if(copies_, may_lack) < 2))) {
        return fmt::format("it may take over, but lacks the committed message {}", copy.next);
    }
    const bool is_relied_on = is_in_sync && record->epoch == replica.epoch() && machine.unnoticed_restores() == 0;
    if (std::string violation = copy.snapshots.on_poll(machine.disk(), replica, is_relied_on, committed_);
        !violation.empty()) {
        return violation;
    }
    return world_.has_permissions ? check_permission(node, copy, replica.leads()) : "";
}

/// What was on its way when the last rules changed may still arrive. A leader needs only its own permission to get
/// messages, from submitters whose rules agree.
std::string CopyOracle::check_permission(NodeId node, Copy& copy, bool leads) const {
    const auto allows_it = [&](const auto& other) {
        const TopicEnd* const end = world_.ends[other.first];
        return (other.first == node) == leads &&
               (end == nullptr || end->manager().context().guard.rules().may_replicate(world_.names[node], topic_));
    };
    copy.ceiling =
        std::ranges::any_of(copies_, allows_it) ? std::nullopt : std::optional(copy.ceiling.value_or(highest_next_));
    return copy.next > copy.ceiling.value_or(UINT64_MAX)
               ? fmt::format("it gets message {} without permission", copy.next - 1)
               : "";
}

/// A copy counts unless it has been away for long, or may have come back since the gap was decided.
std::string CopyOracle::on_gap(std::uint64_t history, NumberRange gap) const {
    gap.first = std::max(gap.first, committed_.retired_below);
    for (const auto& [node, copy] : copies_) {
        const bool counts = world_.clock.now() < copy.polled_at + kSimulatedRepairWait / 2 &&
                            !ever_unlisted_.contains(node) && !world_.machines[node]->was_restored();
        if (const std::uint64_t whole = counts && gap.first <= gap.last ? first_on_disk(node, history, gap) : 0) {
            return fmt::format("it misses message {}, which {} has", whole, world_.names[node]);
        }
    }
    return gap.first > gap.last || committed_.was_damaged || committed_.was_forced
               ? ""
               : fmt::format("it misses messages {} to {}", gap.first, gap.last);
}

std::uint64_t CopyOracle::first_on_disk(NodeId node, std::uint64_t history, NumberRange range) const {
    SimDisk& disk = world_.machines[node]->disk();
    const std::string stem = '/' + journal::log_stem({topic_, journal::kReplicaPublisher});
    const std::vector<std::string> files = disk.files();
    const auto file =
        std::ranges::find_if(files, [&](const std::string& it) { return it.starts_with("/journal" + stem); });
    const auto reader = journal::Reader::open(disk, file != files.end() ? journal::parent_of(*file) : "/none");
    if (!reader) {
        return 0;
    }
    std::vector<std::byte> buffer;
    for ((*reader)->seek(range.first); (*reader)->position() <= range.last;) {
        const journal::Outcome<journal::Item> item = (*reader)->next_growing(buffer);
        if (!item || item->kind == journal::Item::Kind::end) {
            break;
        }
        if (item->kind == journal::Item::Kind::batch &&
            committed_.is_committed(history, item->first, item->records.data())) {
            return item->first;
        }
    }
    return 0;
}

}  // namespace bowline::sim
