#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "journal/disk.hpp"

namespace bowline::journal {

/// Receives one printable line, on any thread that writes the journal.
using WarningSink = std::function<void(const std::string&)>;

/// Compares the system clock with the monotonic clock, for all logs of one folder. It measures each step of the system
/// clock, and keeps a step forward from making messages look older than they are.
///
/// Thread: any.
class ClockMonitor {
public:
    /// After a start, retention waits so long before it counts the time during which the journal had no writer. A time
    /// service can correct the clock meanwhile.
    static constexpr std::uint64_t kStartGraceNs = 600'000'000'000;

    struct Status {
        std::uint64_t wall_ns = 0;
        std::int64_t jumped_ns = 0;             ///< the sum of all steps so far
        std::uint64_t trusted_ns = UINT64_MAX;  ///< retention takes the present time to be no later than this
    };

    /// `disk` outlives this.
    explicit ClockMonitor(Disk& disk) : disk_(disk) {}

    /// Call before the first log is opened. `newest_ns` is the latest timestamp that is known to be in the folder, and
    /// nothing if that has no log. With 0, no message expires during the grace period until report_newest().
    void start(std::uint64_t retain_age_ns, std::optional<std::uint64_t> newest_ns, WarningSink warn);
    /// A writer has found this timestamp at the end of its log, which retention may not have read.
    void on_log_opened(std::uint64_t last_ns);
    /// For a caller that gave start() the time 0, and has found the latest timestamp since.
    void report_newest(std::uint64_t newest_ns);
    /// Reads the clocks.
    Status check();
    /// Warns that the log at `path` ends `ahead_ns` in the future. Only the first such log is named.
    void report_future(const std::string& path, std::uint64_t ahead_ns);

private:
    /// A setting that the system clock had before a step forward. Retention goes on using it for a while.
    struct EarlierSetting {
        std::int64_t offset_ns = 0;  ///< the system clock minus the monotonic clock
        std::uint64_t until_ns = 0;  ///< by the monotonic clock
        bool is_from_start = false;  ///< it takes the newest message to have been written at the start
    };

    void on_jump(std::int64_t jump_ns, std::uint64_t monotonic_ns);
    void warn_if_all_expire(std::uint64_t newest_ns);

    Disk& disk_;
    std::mutex mutex_;
    WarningSink warn_ = [](const std::string& /*line*/) {};
    std::uint64_t retain_age_ns_ = 0;
    ClockReading started_;
    std::uint64_t newest_opened_ns_ = 0;
    std::optional<std::int64_t> offset_ns_;  ///< at the last check
    std::int64_t jumped_ns_ = 0;
    std::vector<EarlierSetting> earlier_;
    bool has_reported_step_back_ = false;
};

}  // namespace bowline::journal
