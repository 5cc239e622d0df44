#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "control/journal/journal.hpp"
#include "control/replicas/summary.hpp"

namespace bowline::control::replicas {

/// What a replica stores beside its Summary (docs/reference/JOURNAL_FORMAT.md).
struct CopyState {
    std::uint64_t log = 0;     ///< the id of the journal's log
    std::uint64_t copy = 0;    ///< see Member
    std::uint64_t anchor = 0;  ///< when a file that is never changed was made. No copy of the folder carries that over
    bool is_synced = true;     ///< it has acknowledged only what was synced
    /// The hash of the list of replicas under which this copy was last in sync; 0 if it never was.
    std::uint64_t in_sync_among = 0;
};

/// A replica's files, as they were found.
struct OpenedCopy {
    std::weak_ptr<journal::Writer> writer;
    CopyState state;
    Summary summary;
    std::string loss;  ///< why the copy has a new id; empty if it has not, or if the folder is new
};

/// Recovers the log, and gives the copy a new id if it may have lost messages (R37). Waits for the disk. Thread: any
/// one.
journal::Outcome<OpenedCopy> open_copy(journaling::Journal& journal, const std::string& topic, bool is_synced,
                                       std::uint64_t entropy, std::uint64_t wall_ns);

[[nodiscard]] std::vector<std::byte> encode_state(const CopyState& state, const Summary& summary);
/// Atomically and durably. Thread: any one.
journal::Outcome<void> replace_file(journal::Disk& disk, const std::string& path, journal::Bytes bytes);
/// The same for the state. `log`: the folder of the journal's log.
journal::Outcome<void> store_state(journal::Disk& disk, const std::string& log, journal::Bytes encoded);

}  // namespace bowline::control::replicas
