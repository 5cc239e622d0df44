#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "journal/disk.hpp"
#include "journal/fault.hpp"
#include "journal/format.hpp"
#include "journal/time_slice.hpp"

namespace bowline::journal {

/// The present time. A segment is old only if it is old by both values.
struct RetentionTime {
    std::uint64_t wall_ns = 0;
    std::uint64_t trusted_ns = 0;  ///< see ClockMonitor::Status
};

/// Decides which of a log's oldest segments go. The head says so durably before a file is removed, so a reader can tell
/// a retired segment from a missing one.
class Retention {
public:
    /// 0: no limit.
    Retention(std::uint64_t bytes, std::uint64_t age_ns) : bytes_(bytes), age_ns_(age_ns) {}

    /// Takes the oldest segments out of `head` while they are due and have no number from `keep_from` on. Returns false
    /// if it has left some for lack of time.
    Outcome<bool> retire(Disk& disk, const std::string& log, Head& head, RetentionTime now, std::uint64_t keep_from,
                         const TimeSlice& slice);
    /// Whether the newest segment, whose last batch has the time `last_ns`, would be due if it were sealed.
    [[nodiscard]] bool is_newest_due(const Head& head, std::uint64_t last_ns, RetentionTime now) const;
    /// After retire(): the time up to which no more of that log becomes too old, if its head has no clock steps.
    [[nodiscard]] std::uint64_t young_until(const Head& head, std::uint64_t last_ns) const;
    /// For a log that newer logs have replaced: the bytes that they leave it. Such a log may lose its last segment too.
    void set_room(std::optional<std::uint64_t> bytes) { room_ = bytes; }
    /// Whether a segment that began at `since_ns` must take no more, lest new batches keep old ones for ever.
    [[nodiscard]] bool should_seal(std::uint64_t since_ns, std::uint64_t now_ns) const {
        return age_ns_ != 0 && now_ns > since_ns && now_ns - since_ns > age_ns_ / 2;
    }

private:
    Outcome<bool> retire_one(Disk& disk, const std::string& log, Head& head, RetentionTime now,
                             std::uint64_t keep_from);
    [[nodiscard]] bool is_too_large(const Head& head) const;
    /// Whether the batches before `segment` are too old. `stated_ns`: as for last_time_before().
    [[nodiscard]] bool is_too_old(const Head& head, std::uint64_t segment, std::uint64_t stated_ns,
                                  RetentionTime now) const;

    std::uint64_t bytes_;
    std::uint64_t age_ns_;
    std::optional<std::uint64_t> room_;
    std::optional<SegmentHeader> second_;  ///< says where the oldest ends
};

/// Removes the segments before the head's oldest and their patches, but no file that is not surely this log's. Returns
/// how many segments.
Outcome<std::uint64_t> remove_retired(Disk& disk, const std::string& log, const Head& head);
/// The same in several calls. It begins with segment `next`, and advances that. It is done when that is the oldest.
Outcome<std::uint64_t> remove_retired(Disk& disk, const std::string& log, const Head& head, std::uint64_t& next,
                                      const TimeSlice& slice);

}  // namespace bowline::journal
