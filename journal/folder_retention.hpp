#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "journal/clock_monitor.hpp"
#include "journal/fault.hpp"
#include "journal/folder.hpp"
#include "journal/format.hpp"
#include "journal/log_remover.hpp"
#include "journal/retention.hpp"
#include "journal/time_slice.hpp"
#include "journal/waiting_logs.hpp"

namespace bowline::journal {

/// Applies retention to the logs of a folder that have no Writer. Logs with the same topic and publisher share one size
/// limit, and the oldest is trimmed first. A log keeps its head, so its next Writer finds the same numbers and epochs,
/// and still sees whether the log has crashed or is a copy. Of the logs that have no messages left, only the newest
/// stay.
///
/// Thread: one at a time. The folder's Writers may be on other threads.
class FolderRetention {
public:
    /// From which number on retention must leave a replica's log at that path.
    using KeepFrom = Outcome<std::uint64_t> (*)(Disk& disk, const std::string& log);

    using OnRemoved = std::function<void(const Head&)>;

    static constexpr std::size_t kEmptyLogsKept = 2048;
    /// Beyond so many logs, a head stays in memory only while there may be work for it.
    static constexpr std::size_t kLogsInMemory = 1024;

    /// Create it before the first Writer, also if there is no limit, because it starts the folder's ClockMonitor. With
    /// a limit, it reads the head of every log, but leaves that to apply() if there are more than `logs_in_memory`.
    /// 0: no limit. `folder` outlives this.
    FolderRetention(Folder& folder, std::uint64_t retain_bytes, std::uint64_t retain_age_ns, WarningSink warn,
                    KeepFrom keep_from = nullptr, std::size_t empty_logs_kept = kEmptyLogsKept,
                    std::size_t logs_in_memory = kLogsInMemory);

    [[nodiscard]] bool has_limit() const { return retain_bytes_ != 0 || retain_age_ns_ != 0; }
    /// Call about once a second, also without a limit. It works for one TimeSlice. Returns false if a log could not be
    /// trimmed or removed. That causes a warning, and the log is tried again later.
    bool apply(const OnRemoved& on_removed = {});
    /// Whether apply() has run out of time, and should be called again soon.
    [[nodiscard]] bool has_more() const {
        return !resume_at_.empty() || waiting_.is_searching() || !remover_.is_idle();
    }
    [[nodiscard]] std::size_t logs_in_memory() const { return logs_.size(); }

private:
    struct Log {
        std::string path;
        Retention retention;
        std::optional<Head> head = {};  ///< as it was last read or stored
        std::uint64_t last_ns = 0;      ///< the time of the last synced batch, or of a clock step after it
        std::uint64_t keep_from = UINT64_MAX;
        bool had_writer = false;           ///< in this process
        bool is_stale = false;             ///< this process may have changed the head since it was read
        bool is_foreign = false;           ///< another process has changed the head
        bool has_leftovers = false;        ///< files of retired segments
        std::uint64_t retry_at_ns = 0;     ///< after a failure, by the monotonic clock
        std::uint64_t remove_from = 0;     ///< if not 0, the first segment that `head` has retired and that has a file
        bool has_more = false;             ///< trim() has run out of time
        std::optional<bool> is_bare = {};  ///< see LogRemover::is_bare(); known once it has no messages
    };

    using Logs = std::map<std::string, Log>;  ///< by path

    Log& log_at(const std::string& path);
    /// Ends the wait of the logs with that topic and publisher. They need each other's heads.
    void recall_namesakes(const std::string& name);
    /// Until when `log` can do without its head, if at all.
    [[nodiscard]] std::optional<std::uint64_t> may_wait_until(Logs::const_iterator log,
                                                              const ClockMonitor::Status& clock) const;
    Outcome<void> load(Log& log);
    /// The size limit of `log`, or nothing if it is the newest log of its name.
    std::optional<std::uint64_t> room_for(const Log& log);
    bool trim_waiting(const TimeSlice& slice);
    bool trim_all(const TimeSlice& slice);
    /// Trims `*next`, and advances `next` unless there is more to do. Returns false after a fault.
    bool visit(Logs::iterator& next, const TimeSlice& slice);
    Outcome<void> trim(Log& log, const ClockMonitor::Status& clock, const TimeSlice& slice);
    Outcome<void> remove_files(Log& log, const TimeSlice& slice);
    /// Has the remover take the oldest of the empty logs, if there are too many.
    Outcome<void> choose_for_removal();
    /// Ends the newest segment in `head` where recovery would end it.
    Outcome<void> seal(const std::string& path, Head& head);

    Folder& folder_;
    const std::uint64_t retain_bytes_;
    const std::uint64_t retain_age_ns_;
    const WarningSink warn_;
    const KeepFrom keep_from_;
    const std::size_t empty_logs_kept_;
    const std::size_t logs_in_memory_;
    LogRemover remover_{folder_};
    bool has_warned_of_removal_ = false;
    Logs logs_;
    WaitingLogs waiting_;          ///< none has a namesake in `logs_`
    std::int64_t jumped_ns_ = 0;   ///< see ClockMonitor::Status
    std::uint64_t newest_ns_ = 0;  ///< of the logs that this process has read before it wrote them
    bool is_newest_reported_ = true;
    std::string resume_at_;  ///< the path at which the last call ran out of time
};

}  // namespace bowline::journal
