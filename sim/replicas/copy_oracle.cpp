#include "sim/replicas/copy_oracle.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "journal/paths.hpp"
#include "journal/reader.hpp"

namespace bowline::sim {

std::string CopyOracle::on_poll(NodeId node, const topics::replicas::Replica& replica,
                                const topics::replicas::Record* record) {
    const topics::replicas::ReplicaLog& log = replica.log();
    Copy& copy = copies_[node];
    copy.polled_at = world_.clock.now();
    copy.next = log.next();
    highest_next_ = std::max(highest_next_, copy.next);
    if (log.is_ready()) {
        committed_.retired_below = std::max(committed_.retired_below, log.stage().journal->oldest.load());
    }
    for (NodeId other = 0; record != nullptr && other != world_.names.size(); ++other) {
        if (std::ranges::count(record->replicas, world_.names[other]) == 0) {
            ever_unlisted_.insert(other);
        }
    }
    const std::uint64_t history = topics::replicas::history_of(replica.epoch());
    copy.known = std::max(std::exchange(copy.history, history) == history ? copy.known : 0, replica.commit());
    if (copy.next <= copy.known) {
        return fmt::format("it has deleted message {}, which it knew to be committed", copy.next);
    }
    const bool lacks = history == committed_.history() && copy.next <= committed_.committed();
    Machine& machine = *world_.machines[node];
    machine.may_lack_unnoticed = machine.may_lack_unnoticed && (lacks || history != committed_.history());
    const bool may_take_over = record != nullptr && record->is_in_sync(replica.member()) &&
                               topics::replicas::history_of(record->epoch) == committed_.history() &&
                               copy.next <= committed_.committed();
    // Where the record or the files mislead a replica, the others have to keep it from leading. Two that are
    // misled can elect each other.
    const bool is_misled = machine.may_lack_unnoticed || committed_.was_store_restored;
    const bool is_taking_over = replica.leads() && log.epoch() != replica.epoch();
    const auto may_lack = [](const auto& it) { return it != nullptr && it->may_lack_unnoticed; };
    if (may_take_over && (!is_misled || (is_taking_over && std::ranges::count_if(world_.machines, may_lack) < 2))) {
        return fmt::format("it may take over, but lacks the committed message {}", copy.next);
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
