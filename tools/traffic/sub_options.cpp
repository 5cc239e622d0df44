#include "tools/traffic/sub_options.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "tools/cli/errors.hpp"
#include "tools/support/text.hpp"
#include "tools/traffic/symbol_list.hpp"
#include "tools/traffic/time_text.hpp"
#include "tools/traffic/topic_text.hpp"

namespace bowline::tools {

namespace {

bool is_same_log(const TopicPosition& one, const TopicPosition& other) {
    return one.publisher == other.publisher && one.topic == other.topic;
}

Result<Beginning> with_selection(Beginning beginning, const SubOptions& options) {
    if (options.last != 0 && options.has_keys()) {
        return usage_error(
            "--last counts the messages of all symbols, so it excludes --key and --key-file; for the newest message of "
            "each symbol, use --initial-values");
    }
    if (options.initial_values && !options.has_keys()) {
        return usage_error(fmt::format(
            "--initial-values requires --key or --key-file; to begin with the newest message of every symbol, {}",
            options.conflate_after.ns() != 0 ? "leave it out, since --conflate-after does that"
                                             : "replace it with --when-behind latest"));
    }
    // `--from NUMBER` reads from the oldest message and skips, so the initial values would be those before the oldest.
    if (options.initial_values && beginning.number != 0) {
        return usage_error(
            "--initial-values excludes --from NUMBER; give a POSITION, as `sub` prints it when it exits");
    }
    SymbolList symbols;
    Result<void> well;
    for (const std::string& symbol : options.keys) {
        well = well ? symbols.add(symbol) : well;
    }
    for (const std::string& path : options.key_files) {
        well = well ? symbols.add_file(path) : well;
    }
    if (!well) {
        return well.error();
    }
    if (options.has_keys()) {
        beginning.options.keys = symbols.keys();
    }
    beginning.options.initial_values = options.initial_values;
    beginning.options.conflate_after = std::chrono::nanoseconds(options.conflate_after.ns());
    return beginning;
}

/// A recording has every message of a topic, or a gap, so these options exclude `journal`.
void bind_selection(Command& command, SubOptions& options, const Option& journal, const Option& when_behind) {
    command
        .add_option("--key", options.keys,
                    "read only this symbol's messages, and those that have no message key; may be repeated")
        .type_name("SYMBOL")
        .one_each_time()
        .excludes(journal);
    command.add_option("--key-file", options.key_files, "the same for each line of this file; may be repeated")
        .type_name("FILE")
        .one_each_time()
        .excludes(journal);
    command
        .add_flag("--initial-values", options.initial_values,
                  "begin each symbol of --key and --key-file with its newest earlier message")
        .excludes(journal);
    add_duration(command, "--conflate-after", options.conflate_after,
                 "once the output is this far behind, write only the newest message for each message key")
        .default_str("")
        .check([](const std::string& text) {
            return parse_duration(text) == Duration() ? "must be above 0" : std::string();
        })
        .excludes(journal)
        .excludes(when_behind);
}

}  // namespace

Result<Beginning> Beginning::of(const SubOptions& options) {
    const bool ends_later = options.until.time && *options.until.time > std::chrono::system_clock::now();
    const bool looks_back = !options.journal.empty() || options.includes_closed || options.last != 0 ||
                            (options.until.is_given() && !ends_later);
    Beginning beginning{.options = {.from = looks_back ? From::first : From::now, .when_behind = options.when_behind}};
    std::vector<TopicPosition>& positions = beginning.options.positions;
    unsigned general = 0;
    for (const std::string& text : options.from) {
        const std::uint64_t number = parse_count(text).value_or(0);
        const std::optional<TopicPosition> position = parse_position(text);
        const auto time = parse_time(text);
        const auto takes_it = [&](const std::string& pattern) { return topic_matches(pattern, position->topic); };
        const auto repeats = [&](const TopicPosition& other) { return is_same_log(*position, other); };
        std::string fault;
        const std::string word = lower_case(text);
        if (word == "now" || word == "first" || number != 0 || time) {
            beginning.options.from = word == "now" ? From::now : time ? From::time : From::first;
            beginning.options.since = time.value_or(beginning.options.since);
            beginning.number = number;
            fault = ++general > 1 ? "only one --from may be now, first, a number or a time" : "";
        } else if (!position) {
            fault = fmt::format(
                "must be now, first, a message's number, or PUBLISHER:TOPIC:EPOCH:NUMBER as `sub` prints it, "
                "or a time {}",
                kTimeExamples);
        } else if (std::ranges::none_of(options.patterns, takes_it)) {
            fault = "no pattern matches that topic";
        } else if (std::ranges::any_of(positions, repeats)) {
            fault = "that log has a position already";
        } else {
            positions.push_back(*position);
        }
        if (!fault.empty()) {
            return usage_error(fmt::format("--from {}: {}", excerpt(text), fault));
        }
    }
    if (options.until.time && beginning.options.from == From::time && *options.until.time < beginning.options.since) {
        return usage_error("--until is earlier than --from");
    }
    if (options.includes_closed && beginning.options.from == From::now) {
        return usage_error("--closed excludes --from now; give first, a number or a time");
    }
    return with_selection(std::move(beginning), options);
}

void Beginning::go_on_from(const std::vector<TopicPosition>& saved) {
    for (const TopicPosition& position : saved) {
        std::erase_if(options.positions, [&](const TopicPosition& given) { return is_same_log(given, position); });
        options.positions.push_back(position);
    }
    if (!saved.empty()) {
        read_new_logs_whole();
    }
}

void Beginning::read_new_logs_whole() {
    // A time such as '10min ago' moves with each run, so it can pass over messages. That is not reported as long as no
    // log has been read at all.
    is_resumed = options.from != From::time || !options.positions.empty();
    options.from = options.from == From::now ? From::first : options.from;
}

void bind_sub(Command& command, SubOptions& options) {
    command
        .add_option("PATTERN", options.patterns,
                    "a topic name; `*` matches one part of a name, and a final `>` matches the rest")
        .required();
    bind_common_with_defaults(command, options.common);
    const Option lines =
        command.add_flag("--lines", options.output.lines, "write a newline after each message, as on a terminal");
    const Option json_lines =
        command
            .add_flag("--json-lines", options.output.json_lines,
                      "write each message and each gap as a line of JSON, with topic, number, key and times")
            .excludes(lines);
    command
        .add_flag("--label", options.output.label, "prefix each message with its publisher, topic and sequence number")
        .needs(lines);
    command
        .add_flag("--times", options.output.times,
                  "prefix each message with its send time, its arrival time and their difference in nanoseconds")
        .needs(lines);
    const Option from =
        command
            .add_option(
                "--from", options.from,
                "where to start. TIME is 09:30, '10min ago' or ISO 8601. Give one POSITION per topic log, as `sub` "
                "prints them when it exits")
            .type_name("now|first|NUMBER|TIME|POSITION")
            .default_str("now")
            .check(warning_of_missing_colon("--from"))
            .one_each_time();
    const Option file =
        command
            .add_option("--position-file", options.position_file,
                        "save the positions in this file, and resume from them")
            .type_name("FILE")
            .check([](const std::string& text) { return text == "-" ? "must name a file, not -" : ""; });
    const Option journal =
        command
            .add_option("--journal", options.journal,
                        "record into this journal directory instead of printing, and resume from its end")
            .type_name("DIR")
            .check([](const std::string& text) { return text.empty() ? "must name a folder" : std::string(); })
            .excludes(lines)
            .excludes(json_lines)
            .excludes(file);
    const auto take_behind = [&options](const std::string& text) {
        const std::string word = lower_case(text);
        options.when_behind = word == "latest" ? Behind::latest : word == "gap" ? Behind::gap : Behind::replay;
        return word == "replay" || word == "gap" || word == "latest"
                   ? ""
                   : "must be replay, gap or latest, not '" + text + "'";
    };
    const Option when_behind =
        command
            .add_option_function("--when-behind", take_behind,
                                 "replay: catch up from the publisher's journal, if it has one; gap: skip the missed "
                                 "messages; latest: get the newest message for each message key")
            .type_name("replay|gap|latest")
            .default_str("replay");
    const Option closed = command.add_flag(
        "--closed", options.includes_closed,
        "also read the topics in journals that were closed before this command started; it changes the "
        "default of --from to first");
    bind_selection(command, options, journal, when_behind);
    command
        .add_option("--last", options.last,
                    "start with the last N messages of each topic; with --until, those before that")
        .type_name("N")
        .positive()
        .excludes(from)
        .excludes(journal)
        .excludes(closed);
    options.until.bind(command).excludes(file).excludes(journal).excludes(closed);
    command.add_option("--count", options.count, "exit after this many messages").type_name("N").positive();
    command.add_flag("--until-end", options.until_end,
                     "exit when each topic that was being read is closed, or its publisher has stopped");
    add_duration(command, "--wait", options.wait,
                 "with --until-end, --until or --last: how long to wait for a publisher or a leader that is down")
        .check([&options](const std::string&) {
            options.is_wait_given = true;
            return std::string();
        });
    add_duration(command, "--timeout", options.timeout, "time limit for the whole command; 0: none");
    bind_json(command, options.common.json);
    command.footer(
        "Gaps are reported on standard error with their sequence numbers. Exits with 1 if there was a gap, if\n"
        "the publisher rolled messages back, or if the publisher stopped while it still had messages to\n"
        "deliver. Messages that --key or --conflate-after leave out are counted, and are not a gap. A recorder\n"
        "(--journal) defaults to `--from first`, and uses the settings whose names begin with journal_.\n"
        "A gap in an exchange's numbers is reported and counted too, but does not change the exit status.\n"
        "The wait for the first publisher has no limit but --timeout. With --last or --until, a --wait that you\n"
        "give limits it too. --from NUMBER exits with 1 if --until has passed and every topic ends earlier.\n"
        "--until now prints what is there and exits. Unless its time is still to come, --until defaults to\n"
        "`--from first`.");
}

}  // namespace bowline::tools
