#include "sim/replicas/snapshot_oracle.hpp"

#include <utility>
#include <vector>

#include <fmt/format.h>

#include "journal/reader.hpp"

namespace bowline::sim {
namespace {

/// The first message from `first` on that the log has never had, or that retention has removed; 0: none.
std::uint64_t first_not_kept(SimDisk& disk, const std::string& log, std::uint64_t first) {
    const auto reader = journal::Reader::open(disk, log);
    if (!reader) {
        return 0;
    }
    (*reader)->seek(first);
    for (std::vector<std::byte> buffer;;) {
        const journal::Outcome<journal::Item> item = (*reader)->next_growing(buffer);
        if (!item || item->kind == journal::Item::Kind::end) {
            return 0;
        }
        if (item->kind == journal::Item::Kind::gap && !journal::is_harm(item->cause)) {
            return item->first;
        }
    }
}

}  // namespace

std::string SnapshotOracle::on_poll(SimDisk& disk, const topics::replicas::Replica& replica, bool is_in_sync,
                                    ReplicaOracle& committed) {
    const topics::replicas::ReplicaLog& log = replica.log();
    const topics::replicas::StartingPoints& points = replica.snapshots().starting_points();
    if (!replica.local().settings().retains_since_snapshot) {
        return {};
    }
    if (replica.leads() && committed.was_forced_anyway && !points.has_any() &&
        topics::replicas::history_of(replica.epoch()) != topics::replicas::history_of(log.epoch())) {
        committed.may_lack_state = true;
    }
    if (!replica.local().is_log_in_epoch() || (!points.has_any() && !points.is_lacking())) {
        return {};
    }
    const auto is_gone = [&disk](const std::string& path) {
        return disk.examine(path).is(journal::Fault::Kind::absent);
    };
    const topics::replicas::SnapshotId before = std::exchange(newest_, points.newest(log.next()));
    const bool is_truncated = std::exchange(truncations_, log.truncations()) != log.truncations();
    if (newest_ < before && !is_truncated && !committed.was_snapshot_damaged) {
        return fmt::format("it gives up the snapshot after message {}, although it has lost no message", before.number);
    }
    if (newest_ < before) {
        const std::string path = topics::replicas::snapshot_path(log.files().path, before);
        if (is_gone(path) && is_gone(topics::replicas::path_aside(path))) {
            return fmt::format("it has deleted its newest snapshot, after message {}", before.number);
        }
    }
    const std::uint64_t history = topics::replicas::history_of(replica.epoch());
    started_in_ = points.has_any() && replica.local().has_caught_up() ? history : started_in_;
    const bool counts = is_in_sync && (!committed.may_lack_state || started_in_ == history) && !committed.was_damaged &&
                        !committed.was_store_restored;
    const bool is_checked = std::exchange(checked_epoch_, counts ? replica.epoch() : 0) == replica.epoch() &&
                            newest_ >= before && points.has_any();
    const std::uint64_t lacking =
        counts && !is_checked ? first_not_kept(disk, log.files().path, newest_.number + 1) : 0;
    return lacking != 0 ? fmt::format("it is in sync, but lacks message {} and has no later snapshot", lacking) : "";
}

}  // namespace bowline::sim
