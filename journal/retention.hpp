#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "journal/disk.hpp"
#include "journal/fault.hpp"
#include "journal/format.hpp"

namespace bowline::journal {

/// Decides which of a log's oldest segments go. The head says so durably before a file is removed, so a reader can tell
/// a retired segment from a missing one.
class Retention {
public:
    /// 0: no limit.
    Retention(std::uint64_t bytes, std::uint64_t age_ns) : bytes_(bytes), age_ns_(age_ns) {}

    /// Takes the oldest segment out of `head` if it is due and has no number from `keep_from` on.
    Outcome<bool> retire_one(Disk& disk, const std::string& log, Head& head, std::uint64_t now_ns,
                             std::uint64_t keep_from);
    /// Whether a segment that began at `since_ns` must take no more, lest new batches keep old ones for ever.
    [[nodiscard]] bool should_seal(std::uint64_t since_ns, std::uint64_t now_ns) const {
        return age_ns_ != 0 && now_ns > since_ns && now_ns - since_ns > age_ns_ / 2;
    }

private:
    std::uint64_t bytes_;
    std::uint64_t age_ns_;
    std::optional<SegmentHeader> second_;  ///< says where the oldest ends
};

/// Removes the segments before the head's oldest, but no file that is not surely this log's. Returns how many.
Outcome<std::uint64_t> remove_retired(Disk& disk, const std::string& log, const Head& head);

}  // namespace bowline::journal
