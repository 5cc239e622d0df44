// `bowline journal verify`: reads every message of a folder.
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "bowline/journal.hpp"
#include "engine/journal_reader/logs.hpp"
#include "engine/observe/json_line.hpp"
#include "journal/listing.hpp"
#include "journal/posix_disk.hpp"
#include "protocol/printable.hpp"
#include "tools/errors.hpp"
#include "tools/journal/commands.hpp"
#include "tools/journal/in_parallel.hpp"
#include "tools/options.hpp"
#include "tools/progress.hpp"
#include "tools/stop_flag.hpp"

namespace bowline::tools {

namespace {

/// A reader's segment, those of its bisection, and a head or a listing.
constexpr std::size_t kDescriptorsPerVerdict = 8;

struct JournalVerifyOptions {
    std::string folder;
    unsigned jobs = 0;  ///< 0: one for each CPU
    bool json = false;
};

/// What keeps a log from being read is a remark, so that the other logs are verified all the same.
journal::Verdict verdict_on(const JournalLog& log, std::atomic<std::uint64_t>& bytes_read) {
    journal::Verdict unread;
    if (log.state == JournalLog::State::unreadable) {
        unread.remarks = {log.error};
        return unread;
    }
    journal::PosixDisk disk;
    const journal::Outcome<journal::Verdict> verdict =
        journal::verify(disk, log.path, [&](std::uint64_t bytes) { bytes_read += bytes; });
    unread.remarks = {verdict.fault().message};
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
                  {"other_files", verdict.other_files}});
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
    for (const std::string& remark : verdict.remarks) {
        fmt::print("  {}\n", protocol::printable(remark));
    }
    print_other_files(verdict.other_files, "  ");
    static_cast<void>(std::fflush(stdout));  // the next log may take minutes
}

Result<void> run_journal_verify(const JournalVerifyOptions& options) {
    release_stop_signals();
    const Result<std::vector<JournalLog>> logs = list_journal(options.folder);
    if (!logs) {
        return logs.error();
    }
    if (logs->empty()) {  // as when the disk is not mounted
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
    std::vector<journal::Verdict> found(logs->size());
    std::atomic<std::uint64_t> bytes_read = 0;
    ProgressLine progress;
    const auto report = [&](std::size_t index) {
        const journal::Verdict verdict = std::move(found[index]);
        harmed += verdict.is_sound() ? 0U : 1U;
        if (options.json) {
            verdicts.push_back(json_of_verdict((*logs)[index], verdict));
        } else {
            progress.clear();
            print_verdict((*logs)[index], verdict);
        }
    };
    const auto show = [&](std::size_t done) {
        progress.show(fmt::format("verified {} of {} logs, {}", done, logs->size(),
                                  human_bytes(static_cast<double>(bytes_read))));
    };
    run_in_parallel({.count = logs->size(),
                     .jobs = options.jobs,
                     .descriptors = kDescriptorsPerVerdict,
                     .work = [&](std::size_t index) { found[index] = verdict_on((*logs)[index], bytes_read); },
                     .report = report,
                     .show_progress = show});
    progress.clear();
    if (options.json) {
        fmt::print("{}\n",
                   engine::json_line({{"sound", harmed == 0}, {"logs", verdicts}, {"other_files", *other_files}}));
    } else {
        print_other_files(*other_files, "");
    }
    if (harmed != 0) {
        return system_error(
            fmt::format("{} of {} logs {} harmed or unreadable", harmed, logs->size(), harmed == 1 ? "is" : "are"));
    }
    return std::ferror(stdout) == 0 ? Result<void>() : system_error("cannot write standard output");
}

void bind_journal_verify(Command& command, JournalVerifyOptions& options) {
    command.add_option("DIR", options.folder, "the journal directory").required();
    command.add_option("--jobs", options.jobs, "how many journal logs to check at once; default: one for each CPU")
        .type_name("N")
        .range(1U, 1024U);
    bind_json(command, options.json);
    command.footer(
        "This command changes no file. It exits with 1 if a file is damaged, truncated, missing or foreign (it\n"
        "belongs somewhere else), and with 2 if the directory has no journal log. Messages that were never\n"
        "recorded, and other programs' files such as .DS_Store, are listed, but do not count as a failure.");
}

}  // namespace

void add_journal_verify(Command& journal, Run& chosen) {
    add_command<JournalVerifyOptions>(journal, chosen, "verify",
                                      "check every message, and list the sequence numbers of those that are lost",
                                      bind_journal_verify, run_journal_verify);
}

}  // namespace bowline::tools
