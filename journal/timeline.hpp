#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "journal/disk.hpp"
#include "journal/fault.hpp"
#include "journal/format.hpp"

namespace bowline::journal {

/// Takes the steps of the system clock out of a log's timestamps, so that a replay keeps the original pace. Where the
/// clock was wrong only for a while, the times before and after stay as they are, so several logs can still be merged.
///
/// Thread: one at a time.
class Timeline {
public:
    /// `path`: the log's own folder.
    static Outcome<Timeline> of_log(Disk& disk, const std::string& path);
    /// `now_ns` stands in for the system clock, so that the results depend only on the log's head.
    static Timeline of_head(const Head& head, std::uint64_t now_ns);
    /// For messages that are merged from several logs. It only removes a pause that would end in the future.
    static Timeline of_merged_logs(Disk& disk);

    /// Call for each message in turn, beginning anywhere in the log. The results never decrease.
    std::uint64_t time_of(std::uint64_t number, std::uint64_t timestamp_ns);

private:
    explicit Timeline(std::uint64_t now_ns) : now_ns_(now_ns) {}

    void begin(std::uint64_t number, std::uint64_t timestamp_ns);
    /// Passes a pause that has no recorded step in it.
    void advance_to(std::uint64_t timestamp_ns);
    void cross(const ClockStep& step);

    std::uint64_t now_ns_;
    std::vector<ClockStep> steps_;
    std::size_t next_step_ = 0;
    std::optional<std::uint64_t> timestamp_ns_;  ///< the last one
    std::uint64_t time_ns_ = 0;                  ///< the result for that timestamp
};

}  // namespace bowline::journal
