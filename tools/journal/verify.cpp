// `bowline journal verify`: reads every message of a folder.
#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "bowline/journal.hpp"
#include "bowline/topic.hpp"
#include "engine/journal_reader/logs.hpp"
#include "engine/observe/json_line.hpp"
#include "journal/inventory.hpp"
#include "journal/listing.hpp"
#include "journal/paths.hpp"
#include "journal/posix_disk.hpp"
#include "protocol/check.hpp"
#include "protocol/printable.hpp"
#include "tools/cli/errors.hpp"
#include "tools/cli/options.hpp"
#include "tools/journal/commands.hpp"
#include "tools/journal/in_parallel.hpp"
#include "tools/output/progress.hpp"
#include "tools/output/standard_output.hpp"
#include "tools/process/stop_flag.hpp"
#include "topics/replicas/snapshots/snapshot_file.hpp"

namespace bowline::tools {

namespace {

/// A reader's segment, those of its bisection, and a head or a listing.
constexpr std::size_t kDescriptorsPerVerdict = 8;

struct JournalVerifyOptions {
    std::string folder;
    std::vector<std::string> patterns;  ///< none: every topic
    unsigned jobs = 0;                  ///< 0: one for each CPU
    bool json = false;
};

/// The logs that are to be verified, and what should be among them but is not.
struct LogSelection {
    std::vector<JournalLog> logs;
    std::vector<std::string> missing_logs;    ///< the paths of those that the inventory names
    std::vector<std::string> missing_topics;  ///< the patterns that match no log
    std::string inventory_error;

    [[nodiscard]] bool is_whole() const {
        return missing_logs.empty() && missing_topics.empty() && inventory_error.empty();
    }
};

std::string folder_name_of(const std::string& path) { return path.substr(path.rfind('/') + 1); }

/// For a log of which only the folder's name is known. That name has a simplified form of the topic's.
bool may_match(const std::string& pattern, const std::string& path) {
    const std::size_t wildcard = pattern.find_first_of("*>");
    const std::string stem = journal::log_stem({pattern.substr(0, wildcard), ""});
    return folder_name_of(path).starts_with(stem.substr(0, stem.find('@') + (wildcard == std::string::npos ? 1 : 0)));
}

bool is_log_of(const std::string& pattern, const JournalLog& log) {
    return log.state == JournalLog::State::unreadable ? may_match(pattern, log.path)
                                                      : topic_matches(pattern, log.topic);
}

Result<LogSelection> select_logs(const JournalVerifyOptions& options) {
    for (const std::string& pattern : options.patterns) {
        BOWLINE_TRY(check_topic_pattern(pattern));
    }
    BOWLINE_TRY(engine::journal_reader::check_path(options.folder));
    journal::PosixDisk disk;
    static_cast<void>(
        journal::drop_cache_of(disk, journal::inventory_path(options.folder)));  // the read reports a fault
    const auto inventory = journal::read_inventory(disk, options.folder);  // first, since a writer may be adding logs
    const Result<std::vector<JournalLog>> logs = list_journal_folder(options.folder);
    BOWLINE_TRY(logs);
    const auto is_wanted = [&](const auto& matches) {
        return options.patterns.empty() || std::ranges::any_of(options.patterns, matches);
    };
    LogSelection selection;
    selection.inventory_error = inventory ? "" : inventory.fault().message;
    std::set<std::string> gone = inventory ? *inventory : std::set<std::string>();
    for (const JournalLog& log : *logs) {
        gone.erase(folder_name_of(log.path));
        if (is_wanted([&](const std::string& pattern) { return is_log_of(pattern, log); })) {
            selection.logs.push_back(log);
        }
    }
    if (const auto later = gone.empty() ? gone : journal::read_inventory(disk, options.folder)) {
        std::erase_if(gone, [&](const std::string& name) { return !later->contains(name); });  // by retention
    }
    const std::string prefix = options.folder + (options.folder.ends_with('/') ? "" : "/");
    for (const std::string& name : gone) {
        if (is_wanted([&](const std::string& pattern) { return may_match(pattern, name); })) {
            selection.missing_logs.push_back(prefix + name);
        }
    }
    for (const std::string& pattern : options.patterns) {
        if (std::ranges::none_of(selection.logs, [&](const JournalLog& log) { return is_log_of(pattern, log); })) {
            selection.missing_topics.push_back(pattern);
        }
    }
    return selection;
}

void print_missing(const LogSelection& selection) {
    for (const std::string& path : selection.missing_logs) {
        fmt::print("{}: missing, with all its messages\n", protocol::printable(path));
    }
    for (const std::string& pattern : selection.missing_topics) {
        fmt::print("'{}': missing, since no log has such a topic\n", protocol::printable(pattern));
    }
}

/// What the command fails with.
std::string complaint_about(const LogSelection& selection, std::size_t harmed, const std::string& folder) {
    std::string text;
    const auto add = [&text](std::string_view part) { text.append(text.empty() ? "" : "; ").append(part); };
    if (harmed != 0) {
        add(fmt::format("{} of {} logs {} harmed or unreadable", harmed, selection.logs.size(),
                        harmed == 1 ? "is" : "are"));
    }
    for (const std::string& pattern : selection.missing_topics) {
        add(fmt::format("the journal has no topic '{}'", protocol::excerpt(pattern)));
    }
    if (const std::size_t count = selection.missing_logs.size(); count != 0) {
        add(fmt::format("{} {} missing; if you have removed a log on purpose, delete its line from {}", count,
                        count == 1 ? "log is" : "logs are", protocol::printable(journal::inventory_path(folder))));
    }
    if (!selection.inventory_error.empty()) {
        add("whole logs may be missing: " + selection.inventory_error);
    }
    return text;
}

/// What keeps a log from being read is a remark, so that the other logs are verified all the same.
journal::Verdict verdict_on(const JournalLog& log, std::atomic<std::uint64_t>& bytes_read) {
    journal::Verdict unread;
    if (log.state == JournalLog::State::unreadable) {
        unread.remarks = {log.error};
        return unread;
    }
    journal::PosixDisk disk;
    journal::Outcome<journal::Verdict> verdict =
        journal::verify(disk, log.path, [&](std::uint64_t bytes) { bytes_read += bytes; });
    unread.remarks = {verdict.fault().message};
    if (verdict && log.publisher == journal::kReplicaPublisher) {
        const auto damaged = topics::replicas::find_damaged_snapshots(disk, log.path);
        if (!damaged) {
            verdict->remarks.push_back(damaged.fault().message);
        }
        for (const std::string& path : damaged ? *damaged : std::vector<std::string>()) {
            verdict->remarks.push_back("the snapshot " + path + " is damaged");
        }
    }
    return verdict ? *verdict : unread;
}

JournalEntry entry_of(const journal::Gap& gap) {
    return {.kind = JournalEntry::Kind::gap,
            .cause = engine::journal_reader::cause_of(gap.cause),
            .number = gap.first,
            .last = gap.end - 1,
            .file = gap.file};
}

nlohmann::ordered_json json_of_verdict(const JournalLog& log, const journal::Verdict& verdict) {
    using Object = nlohmann::ordered_json;
    Object gaps = Object::array();
    for (const journal::Gap& gap : verdict.gaps) {
        const JournalEntry entry = entry_of(gap);
        gaps.push_back({{"first", entry.number},
                        {"last", entry.last},
                        {"cause", to_string(entry.cause)},
                        {"file", gap.file.empty() ? Object() : Object(gap.file)}});
    }
    Object about = Object::object();
    if (log.state != JournalLog::State::unreadable) {
        about = {{"topic", log.topic}, {"publisher", log.publisher}, {"id", journal_id_text(log.id)}};
    }
    about.update({{"state", to_string(log.state)},
                  {"path", log.path},
                  {"sound", verdict.is_sound()},
                  {"messages", verdict.messages},
                  {"gaps", gaps},
                  {"faults", verdict.remarks},
                  {"other_files", verdict.other_files},
                  {"ingest_gaps", verdict.ingest_gaps},
                  {"ingest_missed", verdict.ingest_missed},
                  {"ingest_restarts", verdict.ingest_restarts}});
    return about;
}

void print_other_files(const std::vector<std::string>& paths, const char* indent) {
    for (const std::string& path : paths) {
        fmt::print("{}{} is not part of the journal, and is ignored\n", indent, protocol::printable(path));
    }
}

void print_verdict(const JournalLog& log, const journal::Verdict& verdict) {
    if (log.state == JournalLog::State::unreadable) {
        fmt::print("{}: unreadable\n", protocol::printable(log.path));
    } else {
        fmt::print("{}: {}, {} {}\n", journal_log_text(log), verdict.is_sound() ? "sound" : "harmed", verdict.messages,
                   verdict.messages == 1 ? "message" : "messages");
    }
    for (const journal::Gap& gap : verdict.gaps) {
        fmt::print("  {}\n", journal_gap_text(log, entry_of(gap)));
    }
    if (verdict.ingest_gaps != 0) {
        fmt::print(
            "  its ingest has missed {} of the exchange's numbers, in {} {}; `bowline journal cat` shows which\n",
            verdict.ingest_missed, verdict.ingest_gaps, verdict.ingest_gaps == 1 ? "gap" : "gaps");
    }
    for (const std::string& remark : verdict.remarks) {
        fmt::print("  {}\n", protocol::printable(remark));
    }
    if (!verdict.is_sound() && log.publisher == journal::kReplicaPublisher) {
        fmt::print(
            "  to fetch damaged messages from the other replicas, run `bowline ctl repair {}` on this one\n"
            "  if it does not start, and `bowline ctl replicas` on another replica shows a leader for each of its "
            "topics,\n  move its journal away; it then fetches all that the others have\n",
            protocol::printable(log.topic));
    }
    print_other_files(verdict.other_files, "  ");
    static_cast<void>(std::fflush(stdout));  // the next log may take minutes
}

Result<void> run_journal_verify(const JournalVerifyOptions& options) {
    release_stop_signals();
    const Result<LogSelection> selection = select_logs(options);
    BOWLINE_TRY(selection);
    const std::vector<JournalLog>& logs = selection->logs;
    if (logs.empty() && selection->is_whole()) {  // as when the disk is not mounted
        return usage_error(
            fmt::format("'{}' has no logs, so nothing was verified: give the folder of the key `journal`",
                        protocol::excerpt(options.folder)));
    }
    journal::PosixDisk disk;
    const auto other_files = journal::list_other_files(disk, options.folder);
    if (!other_files) {
        return system_error(other_files.fault().message);
    }
    nlohmann::ordered_json verdicts = nlohmann::ordered_json::array();
    std::size_t harmed = 0;
    std::vector<journal::Verdict> found(logs.size());
    std::atomic<std::uint64_t> bytes_read = 0;
    ProgressLine progress;
    const auto report = [&](std::size_t index) {
        const journal::Verdict verdict = std::move(found[index]);
        harmed += verdict.is_sound() ? 0U : 1U;
        if (options.json) {
            verdicts.push_back(json_of_verdict(logs[index], verdict));
        } else {
            progress.clear();
            print_verdict(logs[index], verdict);
        }
    };
    const auto show = [&](std::size_t done) {
        progress.show(
            fmt::format("verified {} of {} logs, {}", done, logs.size(), human_bytes(static_cast<double>(bytes_read))));
    };
    run_in_parallel({.count = logs.size(),
                     .jobs = options.jobs,
                     .descriptors = kDescriptorsPerVerdict,
                     .work = [&](std::size_t index) { found[index] = verdict_on(logs[index], bytes_read); },
                     .report = report,
                     .show_progress = show});
    progress.clear();
    const bool is_sound = harmed == 0 && selection->is_whole();
    if (options.json) {
        fmt::print("{}\n", engine::json_line({{"sound", is_sound},
                                              {"logs", verdicts},
                                              {"other_files", *other_files},
                                              {"missing_logs", selection->missing_logs},
                                              {"missing_topics", selection->missing_topics}}));
    } else {
        print_missing(*selection);
        print_other_files(*other_files, "");
    }
    if (!is_sound) {
        return system_error(complaint_about(*selection, harmed, options.folder));
    }
    return std::ferror(stdout) == 0 ? Result<void>() : output_error(errno);
}

void bind_journal_verify(Command& command, JournalVerifyOptions& options) {
    command.add_option("DIR", options.folder, "the journal directory").required();
    command.add_option("TOPIC", options.patterns, "check only these topics or patterns, each of which must be there");
    command.add_option("--jobs", options.jobs, "how many journal logs to check at once; default: one for each CPU")
        .type_name("N")
        .range(1U, 1024U);
    bind_json(command, options.json);
    command.footer(
        "This command changes no file. It exits with 1 if a file is damaged, truncated, missing or foreign (it\n"
        "belongs somewhere else), or if a TOPIC or a journal log that DIR/inventory names is missing. Otherwise it\n"
        "exits with 2 if the directory has no journal log. Messages that were never recorded, and other programs'\n"
        "files such as .DS_Store, are listed, but do not count as a failure.");
}

}  // namespace

void add_journal_verify(Command& journal, Run& chosen) {
    add_command<JournalVerifyOptions>(journal, chosen, "verify",
                                      "check every message, and list the sequence numbers of those that are lost",
                                      bind_journal_verify, run_journal_verify);
}

}  // namespace bowline::tools
