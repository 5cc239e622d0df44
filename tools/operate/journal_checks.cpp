#include "tools/operate/journal_checks.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <climits>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "bowline/journal.hpp"
#include "journal/listing.hpp"
#include "journal/paths.hpp"
#include "journal/posix_disk.hpp"
#include "os/descriptor.hpp"
#include "protocol/printable.hpp"
#include "tools/operate/answer_fields.hpp"
#include "tools/operate/ctl_text.hpp"
#include "tools/output/progress.hpp"

namespace bowline::tools {

namespace {

// More than a disk takes that is at rest, even one that turns.
constexpr std::chrono::nanoseconds kSlowSync = std::chrono::milliseconds(20);

/// The folder, or the nearest above it that exists: a node makes the rest.
std::string existing_part(const std::string& folder) {
    std::error_code ignored;
    std::filesystem::path path = std::filesystem::absolute(folder, ignored);
    while (path.has_relative_path() && !std::filesystem::exists(std::filesystem::symlink_status(path, ignored))) {
        path = path.parent_path();
    }
    return path.string();
}

/// Empty if this user may make files in it.
std::string why_unwritable(const std::string& folder) {
    const std::string inside = folder + "/.";
    const bool may = access(inside.c_str(), W_OK | X_OK) == 0;
    return may ? "" : os::explain_errno(errno);
}

std::string size_in_words(std::uint64_t bytes) { return human_bytes(static_cast<double>(bytes)); }

Finding check_journal_room(const Config& config, const std::string& place, const std::vector<JournalLog>& logs) {
    std::error_code failed;
    const std::uint64_t free = std::filesystem::space(place, failed).available;
    if (failed) {
        return {"journal room", Verdict::slows, fmt::format("unknown for {}: {}", place, failed.message()), ""};
    }
    // The oldest file goes only when the others hold the limit, and the newest is reserved whole.
    const std::uint64_t segment = config.journal_segment_bytes;
    const auto retained = static_cast<std::uint64_t>(config.journal_retain_bytes);
    const auto growth = [&](std::uint64_t bytes) {
        const std::uint64_t most = retained == 0 ? 0 : retained + 2 * segment;
        return std::max(segment, most - std::min(most, bytes));
    };
    std::uint64_t wanted = logs.empty() ? growth(0) : 0;
    for (const JournalLog& log : logs) {
        wanted = std::min(wanted, UINT64_MAX - growth(log.bytes)) + growth(log.bytes);
    }
    if (free < wanted) {
        return {"journal room", Verdict::slows,
                fmt::format("{} free, but {} {}", size_in_words(free),
                            retained != 0 ? "retention lets the journal grow by" : "the next file of each topic takes",
                            size_in_words(wanted)),
                "make room, or set journal_retain_bytes and journal_segment_bytes to what the disk has"};
    }
    const bool grows = retained == 0 && config.journal_retain_age_ns == 0;
    return {"journal room", Verdict::good,
            fmt::format("{} free{}", size_in_words(free), grows ? "; nothing is ever deleted" : ""), ""};
}

Finding judge_sync(std::chrono::nanoseconds time, const char* which) {
    const std::string reason = fmt::format("{} took {}", which, time_text(time.count()));
    return time < kSlowSync ? Finding{"journal sync", Verdict::good, reason, ""}
                            : Finding{"journal sync", Verdict::slows, reason + "; `synced` lags by as much",
                                      "put the journal on a disk that is faster, or has less to do"};
}

os::Descriptor open_nameless(const std::string& folder) {
    os::Descriptor file(open(folder.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600));
    if (!file) {  // not every file system has those
        std::string path = folder + "/.doctor-XXXXXX";
        file = os::Descriptor(mkostemp(path.data(), O_CLOEXEC));
        if (file) {
            unlink(path.c_str());
        }
    }
    return file;
}

/// Empty if a node can create the folder and its lock file, or open them. `place`: the folder's existing_part().
std::string why_unusable(const std::string& folder, const std::string& place) {
    if (folder.find_first_not_of('/') == std::string::npos) {
        return "a journal needs a folder of its own";
    }
    for (const std::filesystem::path& name : std::filesystem::path(folder)) {
        if (name.native().size() > NAME_MAX || journal::lock_path(folder).size() >= PATH_MAX) {
            return fmt::format("cannot make {}: {}", protocol::excerpt(folder), os::explain_errno(ENAMETOOLONG));
        }
    }
    std::string why = why_unwritable(place);
    std::error_code ignored;
    if (why.empty() && std::filesystem::exists(std::filesystem::symlink_status(journal::lock_path(folder), ignored))) {
        const auto lock = journal::PosixDisk().open(journal::lock_path(folder), journal::Disk::Mode::write);
        return lock ? "" : lock.fault().message;
    }
    if (why.empty()) {  // only a trial shows a lack of room, quota or inodes
        const os::Descriptor file = open_nameless(place);
        std::string trial = place + "/.doctor-XXXXXX";
        const bool works = file && (std::filesystem::exists(folder, ignored) ||
                                    (mkdtemp(trial.data()) != nullptr && rmdir(trial.c_str()) == 0));
        why = works ? "" : os::explain_errno(errno);
    }
    return why.empty() ? why : fmt::format("cannot write to {}: {}", protocol::printable(place), why);
}

/// Whether the node would open this log to publish its topic. Of an unreadable log, only the folder's name is known.
bool is_continued(const Config& config, const JournalLog& log, const std::vector<JournalLog>& logs) {
    if (!log.error.empty()) {
        return config.name.empty() ||
               log.path.find(journal::log_stem({"", config.name}), log.path.rfind('/')) != std::string::npos;
    }
    const auto newest = std::find_if(logs.rbegin(), logs.rend(), [&](const JournalLog& other) {
        return other.topic == log.topic && other.publisher == log.publisher;
    });
    return &*newest == &log && (config.name.empty() || log.publisher == config.name);
}

/// `will_open`: a node that starts now has to continue this log.
std::optional<Finding> check_journal_log(const Config& config, const JournalLog& log, bool will_open) {
    if (!log.error.empty()) {
        return Finding{"journal log", will_open ? Verdict::stops : Verdict::slows, log.error,
                       "bowline journal verify " + config.journal};
    }
    if (!will_open) {
        return std::nullopt;
    }
    if (const std::string why = why_unwritable(log.path); !why.empty()) {
        return Finding{"journal log", Verdict::stops,
                       fmt::format("cannot write to {}: {}", protocol::printable(log.path), why),
                       "make the node's user the owner of all files in the journal"};
    }
    journal::PosixDisk disk;
    const journal::Outcome<void> usable = journal::check_continuable(disk, log.path);
    return usable ? std::nullopt : std::optional(Finding{"journal log", Verdict::stops, usable.fault().message, ""});
}

Finding time_syncs(const std::string& folder, bool has_logs) {
    std::array<std::chrono::nanoseconds, 5> times{};
    const std::string page(4096, 'x');
    const os::Descriptor file = open_nameless(folder);
    for (std::chrono::nanoseconds& time : times) {
        const auto start = std::chrono::steady_clock::now();
        if (!file || write(file.get(), page.data(), page.size()) < 0 || fdatasync(file.get()) != 0) {
            const int error = errno;
            const std::string why = os::explain_errno(error);
            // A node starts on a full disk, unless it needs room to overwrite the head of a log.
            struct statfs facts {};
            const bool needs_room =
                has_logs && statfs(folder.c_str(), &facts) == 0 && facts.f_type == BTRFS_SUPER_MAGIC;
            const bool starts = (error == ENOSPC || error == EDQUOT || error == EFBIG) && !needs_room;
            return {"journal sync", starts ? Verdict::slows : Verdict::stops,
                    fmt::format("a trial in {} failed: {}", folder, why), ""};
        }
        time = std::chrono::steady_clock::now() - start;
    }
    std::ranges::sort(times);
    return judge_sync(times[times.size() / 2], "a write of 4 KiB and its sync");
}

void ask_about_journals(const nlohmann::ordered_json& topics, Findings& findings) {
    std::uint64_t slowest_ns = 0;
    for (const nlohmann::ordered_json& journal : list(topics, "journals")) {
        slowest_ns = std::max(slowest_ns, count(journal, "last_sync_ns"));
    }
    findings.push_back(slowest_ns == 0
                           ? Finding{"journal sync", Verdict::good, "the running node has had nothing to sync", ""}
                           : judge_sync(std::chrono::nanoseconds(slowest_ns), "the running node's last sync"));
}

}  // namespace

Findings check_journal(const Config& config, const nlohmann::ordered_json& topics) {
    const bool runs = !topics.is_null();
    const std::string place = existing_part(config.journal);
    if (const std::string why = runs ? "" : why_unusable(config.journal, place); !why.empty()) {
        const bool has_advice = why.contains("; ");
        return {{"journal", Verdict::stops, why,
                 has_advice ? "" : "set `journal` to a folder that the node's user may write to"}};
    }
    const bool has_writer = runs || journal::PosixDisk().is_locked(journal::lock_path(config.journal));
    std::error_code ignored;
    const bool exists = std::filesystem::exists(config.journal, ignored);
    const Result<std::vector<JournalLog>> logs = exists ? list_journal(config.journal) : std::vector<JournalLog>();
    if (!logs) {
        return {{"journal", runs ? Verdict::slows : Verdict::stops, logs.error().message, ""}};
    }
    Findings findings;
    if (has_writer && !runs) {
        findings.push_back({"journal", Verdict::stops, "another process writes " + config.journal,
                            "stop that, or give this node a folder of its own"});
    } else if (struct statfs facts{}; statfs(place.c_str(), &facts) == 0 && facts.f_type == TMPFS_MAGIC) {
        findings.push_back({"journal", Verdict::slows,
                            config.journal + " is in memory (tmpfs): what is synced does not outlast the machine",
                            "set `journal` to a folder on a disk"});
    } else {
        findings.push_back(
            {"journal", Verdict::good,
             exists ? fmt::format("{} has {} log{}", config.journal, logs->size(), logs->size() == 1 ? "" : "s")
                    : config.journal + " will be made",
             ""});
    }
    for (const JournalLog& log : *logs) {
        if (const auto finding = check_journal_log(config, log, !has_writer && is_continued(config, log, *logs))) {
            findings.push_back(*finding);
        }
    }
    findings.push_back(check_journal_room(config, place, *logs));
    if (runs) {
        ask_about_journals(topics, findings);
    } else if (!has_writer) {
        findings.push_back(time_syncs(place, !logs->empty()));
    }
    return findings;
}

}  // namespace bowline::tools
