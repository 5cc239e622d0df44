// `bowline journal cat`: the messages of a log, or of several in their merged order, to standard output.
#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <poll.h>
#include <unistd.h>

#include "bowline/journal.hpp"
#include "bowline/merged_journal.hpp"
#include "bowline/topic.hpp"
#include "tools/cli/errors.hpp"
#include "tools/cli/options.hpp"
#include "tools/journal/cat_range.hpp"
#include "tools/journal/commands.hpp"
#include "tools/output/json_object.hpp"
#include "tools/output/standard_error.hpp"
#include "tools/output/standard_output.hpp"
#include "tools/process/stop_flag.hpp"
#include "tools/session/deadline.hpp"
#include "tools/session/nap.hpp"
#include "tools/session/session.hpp"
#include "tools/support/system.hpp"
#include "tools/support/text.hpp"
#include "tools/traffic/ingest_tally.hpp"
#include "tools/traffic/message_json.hpp"
#include "tools/traffic/output_stream.hpp"
#include "tools/traffic/time_text.hpp"
#include "tools/traffic/topic_text.hpp"
#include "tools/traffic/until.hpp"

namespace bowline::tools {

namespace {

struct JournalCatOptions {
    std::string folder;
    std::vector<std::string> topics;  ///< names or patterns
    std::vector<std::string> symbols;
    std::string publisher;
    std::string log;
    JournalRange range;
    std::uint64_t count = 0;  ///< 0: no limit
    bool lines = false;
    bool json_lines = false;
    bool label = false;
    bool timestamps = false;
    bool send_times = false;
    bool submission_times = false;
    bool submitters = false;
    bool retirements = false;
    bool follow = false;
    bool json = false;
    Duration timeout;
};

/// `Reader`: JournalReader or MergedJournalReader.
template <typename Reader>
class JournalPrinter {
public:
    JournalPrinter(Reader& reader, const JournalCatOptions& options, JournalBounds bounds)
        : reader_(reader),
          options_(options),
          bounds_(std::move(bounds)),
          deadline_(options.timeout),
          output_(STDOUT_FILENO) {
        for (const JournalLog& log : logs()) {
            names_.push_back(journal_publisher_word(log) + ' ' + printable(log.topic));
        }
    }

    Result<void> run() {
        Result<void> well = reader_.report_feed_events();
        while (well && !is_done_) {
            const Result<void> filled = fill_batch();
            well = write_batch();  // also what was read before a failure
            well = well ? filled : well;
            well = well && !is_done_ ? look_around() : well;
        }
        if (options_.json) {
            nlohmann::ordered_json summary = {{"messages", messages_},
                                              {"bytes", bytes_},
                                              {"gaps", gaps_},
                                              {"missed", missed_},
                                              {"ingest_gaps", ingests_.gaps},
                                              {"ingest_missed", ingests_.missed}};
            if (!kIsMerged) {
                summary["next"] = next_;
            }
            say("{}\n", json_summary(summary));
        }
        if (well && !kIsMerged && !options_.json && !options_.follow && options_.count == 0 &&
            !options_.range.until.is_given() && next_ <= logs()[0].newest && !was_rewound_) {
            say("messages {}..{} are left out, because they are not known to be synced yet\n", next_, logs()[0].newest);
        }
        if (const JournalRange& range = options_.range;
            well && !options_.json && !options_.follow && messages_ == 0 &&
            (range.from_time || range.from_number != 0 || range.until.is_given())) {
            say("{}\n", describe_empty_range(logs(), range));
        }
        well = well ? ingests_.verdict() : well;
        if (well && gaps_ != 0) {
            return system_error(
                fmt::format("missed {} messages, in {} {}", missed_, gaps_, gaps_ == 1 ? "gap" : "gaps"));
        }
        if (well && was_rewound_) {
            return system_error("some of the messages that were written are no longer part of the log");
        }
        if (well && messages_ < options_.count) {
            return system_error(
                fmt::format("the end came after {} of the {} messages of --count", messages_, options_.count));
        }
        return well;
    }

private:
    static constexpr bool kIsMerged = std::is_same_v<Reader, MergedJournalReader>;

    [[nodiscard]] std::span<const JournalLog> logs() const {
        if constexpr (kIsMerged) {
            return reader_.logs();
        } else {
            return {&reader_.log(), 1};
        }
    }

    Result<JournalEntry> read([[maybe_unused]] bool may_wait) {
        if constexpr (kIsMerged) {
            return reader_.next();
        } else {
            return reader_.next(may_wait ? kNapMax : std::chrono::nanoseconds(0));
        }
    }

    Result<void> fill_batch() {
        constexpr std::size_t kBatchBytes = 64 * 1024;
        for (std::size_t taken = 0; !is_done_ && taken < kBatchBytes && batch_.size() < kBatchBytes; ++taken) {
            Result<JournalEntry> entry = read(options_.follow && taken == 0);
            if (!entry) {
                return entry.error();
            }
            if (entry->kind == JournalEntry::Kind::end) {
                next_ = entry->number;
                is_done_ = !options_.follow || bounds_.is_over(entry->number);
                break;
            }
            if (const JournalBounds::Place place = bounds_.place(*entry); place != JournalBounds::Place::inside) {
                is_done_ = place == JournalBounds::Place::behind && bounds_.are_all_passed();
                next_ = is_done_ && entry->kind == JournalEntry::Kind::message ? entry->number : next_;
            } else if (entry->kind == JournalEntry::Kind::message) {
                add(*entry);
            } else if (Result<void> written = write_batch(); !written) {  // so that a terminal shows both in order
                return written;
            } else if (const auto event = ingest_event_of(*entry)) {
                const JournalLog& log = logs()[entry->log_index];
                say("{}\n", ingests_.add(*event, log.publisher, log.topic, options_.json));
                batch_ += options_.json_lines ? IngestTally().add(*event, log.publisher, log.topic, true) + '\n' : "";
            } else if (entry->kind == JournalEntry::Kind::restarted) {
                report_restart(*entry);
            } else {
                report(*entry);
            }
        }
        return {};
    }

    void add(const JournalEntry& message) {
        options_.json_lines ? append_json(message) : append_plain(message);
        bytes_ += message.bytes.size();
        next_ = message.number + 1;
        is_done_ = ++messages_ == options_.count;
    }

    void append_json(const JournalEntry& message) {
        const JournalLog& log = logs()[message.log_index];
        append_json_line(batch_, {.publisher = log.publisher,
                                  .topic = log.topic,
                                  .epoch = message.epoch,
                                  .number = message.number,
                                  .key = message.key,
                                  .retires_key = message.retires_key(),
                                  .submitter = message.submitter(),
                                  .submission_number = message.submission_number(),
                                  .submission_time = message.submission_time(),
                                  .send_time = message.send_time,
                                  .journal_time = message.time,
                                  .bytes = message.text()});
    }

    void append_plain(const JournalEntry& message) {
        if (options_.timestamps) {
            batch_ += format_time(message.time) + ' ';
        }
        if (options_.send_times) {
            batch_ += (message.send_time ? format_time(*message.send_time) : "-") + ' ';
        }
        if (options_.submission_times) {
            const auto time = message.submission_time();
            batch_ += (time ? format_time(*time) : "-") + ' ';
        }
        if (options_.label) {
            const fmt::format_int number(message.number);
            batch_.append(names_[message.log_index]).append(" ").append(number.data(), number.size()).append(" ");
        }
        if (options_.submitters) {
            const std::string_view name = message.submitter();
            const std::string_view node = message.submitter_node();
            batch_ += fmt::format("'{}{}{}' {} ", name, node.empty() ? "" : "@", node, message.submission_number());
        }
        if (options_.retirements) {
            batch_ += message.retires_key() ? "retires " : "- ";
        }
        batch_ += message.text();
        if (options_.lines || (is_on_terminal_ && !message.text().ends_with('\n'))) {
            batch_ += '\n';
        }
    }

    void report_restart(const JournalEntry& entry) {
        const JournalLog& log = logs()[entry.log_index];
        next_ = entry.number;
        say("{}\n", options_.json ? json_event({{"event", "topic_started"},
                                                {"publisher", log.publisher},
                                                {"topic", log.topic},
                                                {"epoch", journal_id_text(entry.epoch)},
                                                {"first", entry.number},
                                                {"replaces", true},
                                                {"log", journal_id_text(log.id)}})
                                  : fmt::format("restarted: {} ended with message {}; reading its next journal log, {}",
                                                journal_log_text(log), entry.last, journal_id_text(log.id)));
    }

    void report(const JournalEntry& entry) {
        using Object = nlohmann::ordered_json;
        const JournalLog& log = logs()[entry.log_index];
        const bool is_gap = entry.kind == JournalEntry::Kind::gap;
        Object line = {{"event", is_gap ? "topic_gap" : "topic_rewound"},
                       {"publisher", log.publisher},
                       {"topic", log.topic},
                       {"first", entry.number},
                       {"last", entry.last}};
        std::string text;
        if (is_gap) {
            ++gaps_;
            missed_ += entry.last - entry.number + 1;
            next_ = entry.last + 1;
            line.update(
                {{"cause", to_string(entry.cause)}, {"file", entry.file.empty() ? Object() : Object(entry.file)}});
            text = "gap: " + journal_gap_text(log, entry);
        } else {
            was_rewound_ = true;
            next_ = entry.number;
            text = fmt::format(
                "rewound: messages {}..{} of {} were lost in a crash or a restore, and their numbers come again",
                entry.number, entry.last, journal_log_text(log));
        }
        say("{}\n", options_.json ? json_event(line) : text);
        batch_ += options_.json_lines ? json_event(line) + '\n' : "";
    }

    Result<void> write_batch() {
        constexpr int kNapsAfterStop = 20;
        output_.write(std::as_bytes(std::span(batch_)));
        batch_.clear();
        for (int naps_in_vain = 0; output_.pending() != 0 && output_.error().empty();) {
            nap(-1, {STDOUT_FILENO, POLLOUT, 0});
            naps_in_vain = output_.flush_some() == 0 && stop_requested() ? naps_in_vain + 1 : 0;
            if (naps_in_vain > kNapsAfterStop) {
                return interrupted_error("while standard output was full");
            }
            if (Result<void> well = deadline_.check(); !well) {
                return well;
            }
        }
        return output_.error().empty() ? Result<void>() : output_error(output_.error_number());
    }

    /// For what ends the command between two batches.
    Result<void> look_around() {
        if (stop_requested()) {
            is_done_ = true;
            return options_.follow && options_.count == 0
                       ? Result<void>()
                       : interrupted_error(fmt::format("after {} messages", messages_));
        }
        // As in `cat --follow | head`, whose reader leaves while no message comes.
        if ((nap(-1, {STDOUT_FILENO, 0, 0}, {}) & (POLLERR | POLLHUP)) != 0) {
            return output_error(EPIPE);
        }
        return deadline_.check();
    }

    Reader& reader_;
    const JournalCatOptions& options_;
    JournalBounds bounds_;
    std::vector<std::string> names_;  // of each log, for --label
    Deadline deadline_;
    OutputStream output_;
    std::string batch_;
    const bool is_on_terminal_ = ::isatty(STDOUT_FILENO) != 0;
    bool is_done_ = false;
    bool was_rewound_ = false;
    std::uint64_t messages_ = 0;
    std::uint64_t bytes_ = 0;
    std::uint64_t gaps_ = 0;
    std::uint64_t missed_ = 0;
    std::uint64_t next_ = 0;
    IngestTally ingests_;
};

Result<JournalReader> open_chosen_log(const JournalCatOptions& options) {
    const std::string& topic = options.topics.front();
    if (!options.log.empty()) {
        if (options.follow && !options.json) {
            say("following only this journal log; without --log, the command continues in the next one\n");
        }
        const Result<std::vector<JournalLog>> logs = list_journal_folder(options.folder);
        if (!logs) {
            return logs.error();
        }
        const auto chosen = std::ranges::find_if(*logs, [&](const JournalLog& log) {
            return log.topic == topic && journal_id_text(log.id) == options.log &&
                   (options.publisher.empty() || log.publisher == options.publisher);
        });
        return chosen != logs->end()
                   ? JournalReader::open(*chosen)
                   : usage_error(fmt::format("--log {}: '{}' has no such log; `bowline journal list` shows them",
                                             excerpt(options.log), excerpt(topic)));
    }
    Result<JournalReader> newest = JournalReader::open(options.folder, topic, options.publisher);
    if (!newest) {
        const Result<std::vector<JournalLog>> listed = list_journal_folder(options.folder);
        return listed ? newest.error() : listed.error();
    }
    const JournalLog& log = newest->log();
    const auto is_namesake = [&](const JournalLog& it) {
        return it.topic == log.topic && it.publisher == log.publisher;
    };
    const Result<std::vector<JournalLog>> logs =
        options.json ? std::vector<JournalLog>() : list_journal(options.folder);
    if (const auto count = logs ? std::ranges::count_if(*logs, is_namesake) : 0; count > 1) {
        say("reading the newest of {} logs of {}; --log chooses another\n", count, journal_log_text(log));
    }
    return options.follow ? std::move(newest) : JournalReader::open(log);
}

Result<std::vector<JournalLog>> choose_merged_logs(const JournalCatOptions& options) {
    Result<std::vector<JournalLog>> logs = list_journal_folder(options.folder);
    if (!logs) {
        return logs;
    }
    for (const JournalLog& log : *logs) {
        if (log.state == JournalLog::State::unreadable) {  // not even its topic is known
            return system_error(log.error);
        }
    }
    std::erase_if(*logs, [&](const JournalLog& log) {
        const auto matches = [&](const std::string& pattern) { return topic_matches(pattern, log.topic); };
        return (!options.publisher.empty() && log.publisher != options.publisher) ||
               std::ranges::none_of(options.topics, matches);
    });
    for (const std::string& pattern : options.topics) {
        if (const Result<void> valid = check_topic_pattern(pattern); !valid) {
            return usage_error(valid.error().message);
        }
        if (std::ranges::none_of(*logs, [&](const JournalLog& log) { return topic_matches(pattern, log.topic); })) {
            const std::string from = options.publisher.empty() ? "" : " from '" + excerpt(options.publisher) + "'";
            return usage_error(
                fmt::format("the journal '{}' has no topic '{}'{}: `bowline journal list` shows its topics",
                            excerpt(options.folder), excerpt(pattern), from));
        }
    }
    return logs;
}

Result<void> print_merged(const JournalCatOptions& options) {
    if (options.follow || !options.log.empty()) {
        return usage_error(fmt::format("{} reads one topic: give its name, without a pattern and without --key",
                                       options.follow ? "--follow" : "--log"));
    }
    Result<std::vector<JournalLog>> logs = choose_merged_logs(options);
    if (!logs) {
        return logs.error();
    }
    MergeOptions merge;
    if (!options.symbols.empty()) {
        merge.keys.emplace();
    }
    for (const std::string& text : options.symbols) {
        merge.keys->push_back(symbol_key(text));  // a program may have made its keys from any text
        const std::optional<std::string_view> symbol = sole_symbol(text);
        if (symbol && !symbol->empty()) {
            merge.keys->push_back(symbol_key(*symbol));
        } else if (!options.json) {
            say("warning: --key '{}' is taken as one symbol; for several, give one --key each\n", excerpt(text));
        }
    }
    Result<MergedJournalReader> reader = MergedJournalReader::open(*logs, merge);
    Result<JournalBounds> bounds = reader ? JournalBounds::seek(*reader, options.range) : reader.error();
    if (bounds && options.range.last != 0) {
        Result<MergedJournalReader> counter = MergedJournalReader::open(*std::move(logs), merge);
        const Result<JournalBounds> placed = counter ? JournalBounds::seek(*counter, options.range) : counter.error();
        if (Result<void> counted = placed ? bounds->count_back(*counter, options.range.last) : placed.error();
            !counted) {
            return counted;
        }
    }
    return bounds ? JournalPrinter(*reader, options, *std::move(bounds)).run() : bounds.error();
}

Result<void> run_journal_cat(const JournalCatOptions& options) {
    if (was_closed(STDOUT_FILENO)) {
        return system_error("standard output is closed: redirect it to a file, a pipe or /dev/null");
    }
    if (options.range.from_time && options.range.until.time && *options.range.until.time < *options.range.from_time) {
        return usage_error("--until is earlier than --from");
    }
    const std::string& topic = options.topics.front();
    const bool is_pattern = check_topic_pattern(topic) && !check_topic_name(topic);
    if (options.topics.size() > 1 || is_pattern || !options.symbols.empty()) {
        return print_merged(options);
    }
    Result<JournalReader> reader = open_chosen_log(options);
    if (!reader) {
        return reader.error();
    }
    if (const JournalLog& log = reader->log(); !options.follow && options.range.from_number > log.newest + 1) {
        return system_error(fmt::format("--from {}: {} ends with message {}; --follow waits for more",
                                        options.range.from_number, journal_log_text(log), log.newest));
    }
    Result<JournalBounds> bounds = JournalBounds::seek(*reader, options.range);
    return bounds ? JournalPrinter(*reader, options, *std::move(bounds)).run() : bounds.error();
}

std::string take_journal_from(const std::string& text, JournalCatOptions& options) {
    if (same_word(text, "now")) {
        options.range.from_time = std::chrono::system_clock::time_point::max();
    } else if (const std::uint64_t number = parse_count(text).value_or(0); number != 0 && number <= INT64_MAX) {
        options.range.from_number = number;
    } else if (options.range.from_time = parse_time(text); !options.range.from_time && !same_word(text, "first")) {
        return fmt::format("must be first, now, a message's number from 1, or a time {}, not '{}'", kTimeExamples,
                           excerpt(text));
    }
    return "";
}

void bind_journal_cat(Command& command, JournalCatOptions& options) {
    command.add_option("DIR", options.folder, "the journal directory").required();
    command.add_option("TOPIC", options.topics, "the topic's name; several names, or a pattern, are merged by time")
        .required();
    command.add_option("--key", options.symbols, "leave out the messages that have another message key; repeatable")
        .type_name("SYMBOL")
        .one_each_time();
    const auto take_publisher = [&options](const std::string& name) {
        options.publisher = name == "replica_log" ? "replica log" : name;  // see journal_publisher_word()
        return std::string();
    };
    command
        .add_option_function("--publisher", take_publisher,
                             "the publisher to read, if several have a topic of this name")
        .type_name("NAME");
    command
        .add_option("--log", options.log, "read an older journal log of this topic; ID is in the LOG column of `list`")
        .type_name("ID");
    const Option lines =
        command.add_flag("--lines", options.lines, "write a newline after each message, as on a terminal");
    command
        .add_flag("--json-lines", options.json_lines,
                  "write each message and each gap as a line of JSON, with topic, number, key and times")
        .excludes(lines);
    command.add_flag("--label", options.label, "prefix each message with its publisher, topic and sequence number")
        .needs(lines);
    command
        .add_flag("--timestamps,--times", options.timestamps,
                  "start each line with the time at which the message was journaled")
        .needs(lines);
    command
        .add_flag("--send-times", options.send_times,
                  "prefix each message with its send time, or with - if it has none")
        .needs(lines);
    command
        .add_flag("--submission-times", options.submission_times,
                  "prefix each message with the time at which its submitter has sent it, or with -")
        .needs(lines);
    command
        .add_flag("--submitters", options.submitters,
                  "prefix each message with its submitter in quotes, and its submission number")
        .needs(lines);
    command
        .add_flag("--retirements", options.retirements,
                  "prefix each message with 'retires' if it retires its message key, or else with -")
        .needs(lines);
    command
        .add_option_function(
            "--from", [&options](const std::string& text) { return take_journal_from(text, options); },
            "where to start. TIME is 09:30, '10min ago' or ISO 8601, and is compared with a message's send time, or "
            "else with the time at which it was journaled")
        .check(warning_of_missing_colon("--from"))
        .type_name("first|now|NUMBER|TIME")
        .default_str("first");
    options.range.until.bind(command);
    command.add_option("--last", options.range.last, "start with the last N messages; with --until, those before that")
        .type_name("N")
        .positive();
    command.add_option("--count", options.count, "exit after this many messages").type_name("N").positive();
    command.add_flag("--follow", options.follow, "at the end of the journal log, wait for more messages");
    add_duration(command, "--timeout", options.timeout, "time limit for the whole command; 0: none");
    bind_json(command, options.json);
    command.footer(
        "Gaps are reported on standard error, with their sequence numbers and cause. Exits with 1 if there was a\n"
        "gap, if messages were rolled back, if an ingest has failed, if the end comes before --count is reached,\n"
        "or if a single topic ends before --from NUMBER. A period without messages is no error: standard error\n"
        "then shows the period that the journal covers. A gap in an exchange's numbers is reported and counted\n"
        "too, but does not change the exit status.");
}

}  // namespace

void add_journal_cat(Command& journal, Run& chosen) {
    add_command<JournalCatOptions>(journal, chosen, "cat", "write the messages of topics to standard output",
                                   bind_journal_cat, run_journal_cat);
}

}  // namespace bowline::tools
