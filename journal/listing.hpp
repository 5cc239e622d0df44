#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "journal/disk.hpp"
#include "journal/fault.hpp"
#include "journal/log.hpp"

/// What a folder holds. Nothing here locks or writes, and all of it works while the logs are written. Any thread.
namespace bowline::journal {

enum class LogState : std::uint8_t {
    closed,   ///< its last writer has ended cleanly
    writing,  ///< it is open, and the folder has a writer
    crashed,  ///< it is open, and the folder has none: the next one will recover it
};

struct LogInfo {
    std::string path;            ///< of the log's own folder, for Reader::open()
    std::optional<Fault> fault;  ///< if the log cannot be read; only `path` is valid then
    LogName name;
    std::uint64_t id = 0;
    LogState state = LogState::closed;
    bool is_recorded = false;  ///< its last writer was a recorder
    bool has_failed = false;   ///< see Head
    bool has_ended = false;    ///< its publisher has closed the topic, and has not merely stopped
    std::vector<Epoch> epochs;
    std::uint64_t first = 0;
    std::uint64_t end = 0;     ///< as a Reader finds it
    std::uint64_t synced = 0;  ///< the numbers below this are known to be durable
    std::uint64_t created_ns = 0;
    std::uint64_t first_time_ns = 0;  ///< of the oldest batch; 0 without one
    std::uint64_t last_time_ns = 0;   ///< of the newest
    std::uint64_t segments = 0;
    std::uint64_t bytes = 0;  ///< of all segments, with the room that they reserve
};

/// Whether an entry of a journal's folder is a log, readable or not.
[[nodiscard]] bool is_log(Disk& disk, const std::string& path);
/// The paths of the entries that other programs have put beside the logs.
[[nodiscard]] Outcome<std::vector<std::string>> list_other_files(Disk& disk, const std::string& folder);
/// Returns the fault that the files of the log at `path` would cause in Writer::open(). It changes nothing.
[[nodiscard]] Outcome<void> check_continuable(Disk& disk, const std::string& path);
/// Whether that log is closed, and Writer::open() would go on just where its head says.
[[nodiscard]] bool needs_no_recovery(Disk& disk, const std::string& path);

/// Sorted by topic, publisher and age. One name has several logs if a recorder has seen its publisher begin anew.
[[nodiscard]] Outcome<std::vector<LogInfo>> list(Disk& disk, const std::string& folder);
/// `path`: a log's own folder.
[[nodiscard]] Outcome<LogInfo> describe(Disk& disk, const std::string& path);

struct Verdict {
    std::uint64_t messages = 0;
    std::uint64_t batches = 0;
    std::uint64_t bytes = 0;  ///< of the records
    std::vector<Gap> gaps;
    // Of an exchange's feed. They are no harm.
    std::uint64_t ingest_gaps = 0;
    std::uint64_t ingest_missed = 0;  ///< the exchange's numbers in those
    std::uint64_t ingest_restarts = 0;
    /// Harm that has cost no message, and files in the place of a segment: a printable line each.
    std::vector<std::string> remarks;
    /// The paths of other programs' files in the log's folder. They do no harm.
    std::vector<std::string> other_files;

    /// No gap with is_harm(), and no remark.
    [[nodiscard]] bool is_sound() const;
};

/// The paths of the files that a reader of the log at `path` uses: its heads, mark, segments and patches.
[[nodiscard]] Outcome<std::vector<std::string>> list_log_files(Disk& disk, const std::string& path);
/// Calls File::drop_cache(), and returns the file's size. Only a fault that may pass is returned: the others are left
/// to whoever reads the file.
[[nodiscard]] Outcome<std::uint64_t> drop_cache_of(Disk& disk, const std::string& path);

/// Reads all that the log at `path` held when the call began, from the disk itself. `on_batch` gets the size of each
/// batch's records.
[[nodiscard]] Outcome<Verdict> verify(Disk& disk, const std::string& path,
                                      const std::function<void(std::uint64_t bytes)>& on_batch = {});

}  // namespace bowline::journal
