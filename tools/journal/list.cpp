// `bowline journal list`: the logs of a folder.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "bowline/journal.hpp"
#include "engine/observe/json_line.hpp"
#include "journal/listing.hpp"
#include "journal/posix_disk.hpp"
#include "protocol/printable.hpp"
#include "tools/cli/errors.hpp"
#include "tools/cli/options.hpp"
#include "tools/journal/commands.hpp"
#include "tools/output/progress.hpp"
#include "tools/output/standard_error.hpp"
#include "tools/output/table.hpp"
#include "tools/process/stop_flag.hpp"

namespace bowline::tools {

namespace {

struct JournalListOptions {
    std::string folder;
    bool json = false;
};

/// Empty without a message.
std::string listed_time(std::chrono::system_clock::time_point time) {
    const std::chrono::nanoseconds since = time.time_since_epoch();
    return since.count() == 0 ? "" : engine::json_time(since.count());
}

/// JournalLog::State::closed is about the files, and does not tell this from a mere stop.
bool is_topic_closed(const JournalLog& log) {
    if (log.state != JournalLog::State::closed) {
        return false;
    }
    journal::PosixDisk disk;
    const journal::Outcome<journal::LogInfo> info = journal::describe(disk, log.path);
    return info && info->has_ended;
}

nlohmann::ordered_json json_of_listed(const JournalLog& log) {
    using Object = nlohmann::ordered_json;
    if (log.state == JournalLog::State::unreadable) {
        return {{"state", to_string(log.state)}, {"path", log.path}, {"error", log.error}};
    }
    const auto or_null = [](const std::string& text) { return text.empty() ? Object() : Object(text); };
    Object epochs = Object::array();
    for (const JournalEpoch& epoch : log.epochs) {
        epochs.push_back({{"epoch", journal_id_text(epoch.epoch)}, {"first", epoch.first}});
    }
    return {{"topic", log.topic},
            {"publisher", log.publisher},
            {"id", journal_id_text(log.id)},
            {"state", to_string(log.state)},
            {"oldest", log.oldest},
            {"newest", log.newest},
            {"synced", log.synced},
            {"oldest_time", or_null(listed_time(log.oldest_time))},
            {"newest_time", or_null(listed_time(log.newest_time))},
            {"bytes", log.bytes},
            {"epochs", epochs},
            {"path", log.path},
            {"topic_closed", is_topic_closed(log)}};
}

void print_log_table(const std::vector<JournalLog>& logs) {
    const auto to_the_second = [](const std::string& time) {
        return time.empty() ? time : time.substr(0, time.find('.')) + 'Z';
    };
    Table table(
        {"TOPIC", "PUBLISHER", "STATE", "OLDEST", "NEWEST", "SYNCED", "FROM", "UNTIL", "SIZE", "EPOCHS", "LOG"});
    for (const JournalLog& log : logs) {
        if (log.state != JournalLog::State::unreadable) {
            table.add({protocol::printable(log.topic), journal_publisher_word(log), to_string(log.state),
                       std::to_string(log.oldest), std::to_string(log.newest), std::to_string(log.synced),
                       to_the_second(listed_time(log.oldest_time)), to_the_second(listed_time(log.newest_time)),
                       human_bytes(static_cast<double>(log.bytes)), std::to_string(log.epochs.size()),
                       journal_id_text(log.id)});
        } else {
            say("{}\n", protocol::printable(log.error));
        }
    }
    fmt::print("{}", logs.empty() ? "no logs\n" : table.empty() ? "" : table.text());
}

Result<void> run_journal_list(const JournalListOptions& options) {
    release_stop_signals();
    const Result<std::vector<JournalLog>> logs = list_journal_folder(options.folder);
    if (!logs) {
        return logs.error();
    }
    if (options.json) {
        nlohmann::ordered_json listed = nlohmann::ordered_json::array();
        for (const JournalLog& log : *logs) {
            listed.push_back(json_of_listed(log));
        }
        fmt::print("{}\n", engine::json_line({{"logs", listed}}));
    } else {
        print_log_table(*logs);
    }
    const std::ptrdiff_t unreadable = std::ranges::count(*logs, JournalLog::State::unreadable, &JournalLog::state);
    return unreadable == 0 ? Result<void>()
                           : system_error(fmt::format("{} of {} logs cannot be read", unreadable, logs->size()));
}

void bind_journal_list(Command& command, JournalListOptions& options) {
    command.add_option("DIR", options.folder, "the journal directory").required();
    bind_json(command, options.json);
    command.footer(
        "STATE is closed if the writer has shut down cleanly. In --json, topic_closed says whether the topic has "
        "ended.\n"
        "Exits with 1 if a journal log cannot be read at all. To check the messages themselves, use `verify`.");
}

}  // namespace

void add_journal_list(Command& journal, Run& chosen) {
    add_command<JournalListOptions>(journal, chosen, "list",
                                    "show each journal log's topic, publisher, sequence numbers, times and size",
                                    bind_journal_list, run_journal_list);
}

}  // namespace bowline::tools
