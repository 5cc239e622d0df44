#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "topics/journal/journal.hpp"
#include "topics/replicas/log/summary.hpp"

namespace bowline::topics::replicas {

/// What a replica stores beside its Summary (docs/reference/JOURNAL_FORMAT.md).
struct CopyState {
    std::uint64_t log = 0;     ///< the id of the journal's log
    std::uint64_t copy = 0;    ///< see Member
    std::uint64_t anchor = 0;  ///< when a file that Bowline never changes was last changed; 0: it is yet to be made
    bool is_synced = true;     ///< it has acknowledged only what was synced
    /// The hash of the list of replicas under which this copy was last in sync; 0 if it never was.
    std::uint64_t in_sync_among = 0;
};

/// A replica's files, as they were found.
struct OpenedCopy {
    std::weak_ptr<journal::Writer> writer;
    CopyState state;
    Summary summary;
    std::string loss;             ///< why the copy has a new id; empty if it has not, or if the folder is new
    std::uint64_t committed = 0;  ///< the last of its messages that it knows to be committed
    /// Not 0: the anchor has changed at that time, as by a new owner. The folder does not seem to have been restored.
    std::uint64_t touched_at = 0;
    bool must_be_stored = false;  ///< the disk is full, and the stored state must not count any more
    bool has_snapshots = false;
    std::uint64_t whole_from = 1;  ///< see ReplicaLog::whole_from()
};

/// A Summary as it is stored.
struct SummaryBytes {
    /// It keeps its memory.
    void assign(const Summary& summary) {
        out.bytes.clear();
        summary.write(out);
        results_at = out.bytes.size();
        summary.write_results(out);
    }

    WordWriter out;
    std::size_t results_at = 0;
};

/// Recovers the log, and gives the copy a new id if it may have lost messages (R37). Waits for the disk. Thread: any
/// one, like all that follow.
journal::Outcome<OpenedCopy> open_copy(journaling::Journal& journal, const std::string& topic, bool is_synced,
                                       std::uint64_t entropy, std::uint64_t wall_ns);

/// Atomically and durably. It first makes the log and the anchor, if they are yet to be made. Returns the anchor.
journal::Outcome<std::uint64_t> store_state(journal::Disk& disk, journal::Writer& writer, CopyState state,
                                            const SummaryBytes& summary);
/// Fails if the disk has no room to begin an epoch. It leaves nothing behind, and does not sync.
journal::Outcome<void> try_write(journal::Disk& disk, journal::Writer& writer);
/// Without a sync, so a power cut may leave an earlier one.
journal::Outcome<void> store_commit_point(journal::Disk& disk, const journal::Writer& writer, CommitPoint point);
/// Durably notes that the log may lack messages before that one.
journal::Outcome<void> store_whole_from(journal::Disk& disk, const journal::Writer& writer, std::uint64_t number);
/// The first message that the stored summary of the log at that path does not cover, or that a snapshot needs.
journal::Outcome<std::uint64_t> first_unsummarized(journal::Disk& disk, const std::string& log);

}  // namespace bowline::topics::replicas
