#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "journal/disk.hpp"
#include "journal/fault.hpp"
#include "journal/format.hpp"
#include "journal/log.hpp"

/// Where a log ends whose writer has not said so. This only reads, so a reader comes to the same end as recovery.
namespace bowline::journal {

struct Tail {
    Point end;
    /// The size to which the segment can be cut without the loss of a written byte; nothing if it is not surely ours.
    std::optional<std::uint64_t> used_bytes;
    std::optional<Gap> gap;  ///< the last harm before `end`
};

/// Moves `head` on to segments that were made and not yet entered in it. A fault if another file is in their way.
Outcome<void> adopt_segments(Disk& disk, const std::string& log, Head& head);

/// Reads the newest segment from its last synced point on. The log ends at the first batch that is partly unwritten and
/// that nothing vouches for. Whatever else is wrong may have been synced, and keeps its numbers.
Outcome<Tail> find_tail(Disk& disk, const std::string& log, const Head& head);

}  // namespace bowline::journal
