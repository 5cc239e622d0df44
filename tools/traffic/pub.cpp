// `bowline pub`: standard input, or a journal, into topics.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include "bowline/topic.hpp"
#include "tools/cli/command.hpp"
#include "tools/output/json_object.hpp"
#include "tools/output/progress.hpp"
#include "tools/output/standard_error.hpp"
#include "tools/session/deadline.hpp"
#include "tools/session/keep_polling.hpp"
#include "tools/session/nap.hpp"
#include "tools/session/session.hpp"
#include "tools/support/system.hpp"
#include "tools/support/text.hpp"
#include "tools/traffic/even_pace.hpp"
#include "tools/traffic/input_blocks.hpp"
#include "tools/traffic/message_sender.hpp"
#include "tools/traffic/playback.hpp"
#include "tools/traffic/playback_nodes.hpp"
#include "tools/traffic/publication.hpp"
#include "tools/traffic/topic_limits.hpp"
#include "tools/traffic/topic_text.hpp"

namespace bowline::tools {

namespace {

constexpr std::uint64_t kPubBlock = 16 * 1024;
constexpr unsigned kPubMessagesPerTurn = 256;

struct PubOptions {
    CommonOptions common;
    PublicationOptions publication;
    PlaybackOptions playback;
    std::optional<std::string> message;  ///< nothing: read standard input
    bool has_topic = false;
    bool json_lines = false;
    bool has_key_limits = false;
    bool lines = false;
    bool keyed = false;
    bool stay = false;
    std::string retire_on;   ///< empty: never
    std::uint64_t size = 0;  ///< bytes per block; 0: default
    double rate = 0;         ///< 0: as fast as it goes
};

/// With the largest --history.
std::size_t largest_message(const PublicationOptions& options) {
    return options.submit ? kSubmissionMax
                          : topic_message_max(kTopicHistoryMax) - (options.timestamps ? kTopicTimestampBytes : 0);
}

/// Why a line of --keyed may not be read as its author meant it; or null.
const char* doubt_about(std::string_view line) {
    const auto [symbol, rest] = first_field(line);
    if (rest.contains('\r')) {
        return "a CR alone does not end a line; if it should, convert the input with `tr '\\r' '\\n'`";
    }
    bool is_ascii = true;
    for (const char letter : symbol) {
        if ((letter == ';' || (letter == '|' && rest.empty())) && !without_padding(line).starts_with('"')) {
            return "only a space, a tab or a comma ends a symbol; convert the input, or put each symbol in double "
                   "quotes";
        }
        is_ascii = is_ascii && letter >= ' ' && letter <= '~';
    }
    return is_ascii || printable(symbol) == symbol ? nullptr : "that is not UTF-8 text; convert the input with iconv";
}

class InputPublisher {
public:
    InputPublisher(Engine& engine, Publication& publication, const PubOptions& options)
        : engine_(engine),
          publication_(publication),
          topic_(publication.topics().front()),
          options_(options),
          input_(STDIN_FILENO, options.lines ? InputBlocks::Cut::lines : InputBlocks::Cut::blocks, block_max(),
                 too_long()),
          pace_(options.rate) {}

    /// Publishes all of the input, and returns the number of bytes.
    Result<std::uint64_t> run() {
        ProgressLine progress;
        for (;;) {
            Hindrance hindrance = Hindrance::none;
            for (unsigned i = 0; i < kPubMessagesPerTurn && hindrance == Hindrance::none; ++i) {
                hindrance = publish_one();
            }
            if (hindrance == Hindrance::end) {
                return failure_.empty() ? Result<std::uint64_t>(bytes_) : system_error(failure_);
            }
            const Result<void> well = hindrance == Hindrance::input
                                          ? publication_.turn(kNapMax, {STDIN_FILENO, POLLIN, 0})
                                      : hindrance == Hindrance::held ? publication_.turn(kNapMax)
                                      : hindrance == Hindrance::pace ? publication_.turn(pace_.time_left())
                                                                     : publication_.turn();
            if (!well) {
                return well.error();
            }
            progress.update(bytes_);
        }
    }

private:
    enum class Hindrance : std::uint8_t { none, input, pace, held, end };

    [[nodiscard]] std::size_t message_max() const {
        const std::size_t most = topic_.publisher().message_max();
        return options_.keyed ? std::min<std::size_t>(most, options_.publication.keyed_message_max) : most;
    }
    [[nodiscard]] std::size_t block_max() const {
        const std::size_t size = options_.size == 0 ? kPubBlock : options_.size;
        return options_.lines ? message_max() + 1 : std::min(size, message_max());
    }
    [[nodiscard]] std::string too_long() const {
        const bool submits = options_.publication.submit;
        const std::size_t limit = options_.keyed ? (submits ? kKeyedSubmissionMax : kTopicKeyedMessageMax)
                                                 : largest_message(options_.publication);
        return fmt::format("longer than the {} bytes that {} may have; {}", message_max(),
                           submits ? "this submission" : "a message",
                           message_max() >= limit                             ? "divide it"
                           : message_max() < topic_.publisher().message_max() ? "raise --keyed-message-max"
                                                                              : "raise --history");
    }

    /// Fails on a file in UTF-16, and warns once of a line whose key nobody is likely to ask for.
    bool check_symbol(std::string_view line) {
        if (std::exchange(is_first_line_, false)) {
            if (const std::string advice = advice_on_utf16(line); !advice.empty()) {
                failure_ = "standard input " + advice;
                return false;
            }
        }
        if (const char* const doubt = has_doubted_ ? nullptr : doubt_about(line)) {
            has_doubted_ = true;
            engine_.log(Config::LogLevel::warning,
                        fmt::format("line {} of standard input has the symbol '{}': {}", topic_.messages() + 1,
                                    excerpt(first_field(line).symbol), doubt));
        }
        return true;
    }

    [[nodiscard]] bool retires_key(std::string_view line) const {
        if (options_.retire_on.empty()) {
            return false;
        }
        const std::string_view rest = without_padding(first_field(line).rest);
        return first_field(rest.substr(rest.starts_with(',') ? 1 : 0)).symbol == options_.retire_on;
    }

    Hindrance publish_one() {
        if (!message_) {
            const InputBlocks::State state = input_.next();
            if (state != InputBlocks::State::ready) {
                failure_ = input_.error();
                return state == InputBlocks::State::waiting ? Hindrance::input : Hindrance::end;
            }
            const std::span<const std::byte> block = input_.block();
            message_.emplace(static_cast<const char*>(static_cast<const void*>(block.data())), block.size());
            message_->remove_suffix(options_.lines && message_->ends_with('\n') ? 1 : 0);
            if (options_.keyed && !check_symbol(*message_)) {
                return Hindrance::end;
            }
        }
        if (pace_.time_left().count() != 0) {
            return Hindrance::pace;
        }
        Publisher publisher = topic_.publisher();
        const SendResult sent = !options_.keyed          ? publisher.send(*message_)
                                : retires_key(*message_) ? publisher.retire_key(key_of_line(*message_), *message_)
                                                         : publisher.send_keyed(key_of_line(*message_), *message_);
        if (sent.status == SendStatus::back_pressured) {
            return Hindrance::held;
        }
        if (!sent) {
            failure_ = fmt::format("{} {} of standard input {}", options_.lines ? "line" : "block",
                                   topic_.messages() + 1, refusal(sent.status));
            return Hindrance::end;
        }
        bytes_ += message_->size();
        message_.reset();
        pace_.count();
        return Hindrance::none;
    }

    [[nodiscard]] std::string refusal(SendStatus status) const {
        if (status == SendStatus::too_many_keys) {
            const unsigned keys = options_.publication.keys_max;
            return fmt::format("has a new key, and the topic has {} already; {}, or free keys with --retire-on", keys,
                               keys < kTopicKeysMax ? fmt::format("raise --keys-max, up to {}", kTopicKeysMax)
                                                    : "divide the symbols among several topics");
        }
        if (status == SendStatus::too_large && message_ && message_->size() <= message_max()) {
            return fmt::format("needs {} more bytes to retire its key; raise --history", kRetirementBytes);
        }
        return status == SendStatus::too_large ? "is " + too_long() : fmt::format("was refused: {}", to_string(status));
    }

    Engine& engine_;
    Publication& publication_;
    const PublishedTopic& topic_;
    const PubOptions& options_;
    InputBlocks input_;
    EvenPace pace_;
    std::optional<std::string_view> message_;  // read, and not yet accepted
    std::uint64_t bytes_ = 0;
    std::string failure_;
    bool has_doubted_ = false;
    bool is_first_line_ = true;
};

void print(const PublishedTopic& topic, const std::string& journal, bool json, std::uint64_t bytes, double seconds) {
    const Publisher publisher = topic.publisher();
    const PublisherStatus status = publisher.status();
    if (const SubmitterStatus submitted = publisher.submitter_status(); submitted.first != 0) {
        const JsonObject line = {{"topic", publisher.name()},
                                 {"messages", topic.messages()},
                                 {"bytes", bytes},
                                 {"seconds", seconds},
                                 {"first", submitted.first},
                                 {"committed", submitted.committed},
                                 {"first_uncertain", submitted.is_first_uncertain},
                                 {"dropped", topic.dropped()}};
        const std::string except = topic.dropped() != 0 ? fmt::format(", except {} that expired", topic.dropped()) : "";
        return say(
            "{}\n",
            json ? line.as_summary()
                 : fmt::format("submitted {} in {} messages to '{}': {:.3f} s; committed up to this node's number {}{}",
                               human_bytes(static_cast<double>(bytes)), topic.messages(), publisher.name(), seconds,
                               submitted.committed, except));
    }
    if (json) {
        JsonObject line = {
            {"topic", publisher.name()},    {"epoch", fmt::format("{:016x}", publisher.epoch())},
            {"messages", topic.messages()}, {"bytes", bytes},
            {"seconds", seconds},           {"subscribers", topic.joined()},
            {"at_end", topic.complete()},
        };
        if (status.is_journaled) {
            line.add({"first", topic.first()});
            line.add({"synced", status.synced});
        }
        line.add({"missed_by", topic.incomplete()});
        say("{}\n", line.as_summary());
        return;
    }
    const bool is_safe = status.is_journaled && topic.journal_failure().empty();
    say("published {} in {} messages on '{}': {:.3f} s; {} of {} subscribers have reached the end{}\n{}",
        human_bytes(static_cast<double>(bytes)), topic.messages(), publisher.name(), seconds, topic.complete(),
        topic.joined(), topic.losses_text(),
        is_safe ? fmt::format("synced up to message {} in {}\n", status.synced, journal) : "");
}

/// For --stay, a signal is the usual end.
Result<void> serve_until_stopped(Publication& publication) {
    for (;;) {
        if (Result<void> well = publication.turn(kNapMax); !well) {
            return stop_requested() ? Result<void>() : well;
        }
    }
}

/// `send` publishes everything, and returns the bytes of each topic.
template <typename Send>
Result<void> publish(Publication& publication, const PubOptions& options, Send send) {
    if (Result<void> there = publication.await_subscribers(); !there) {
        return there;
    }
    const auto start = std::chrono::steady_clock::now();
    const Result<std::vector<std::uint64_t>> bytes = send();
    const std::chrono::duration<double> taken = std::chrono::steady_clock::now() - start;
    // What came before a bad line is still owed to the subscribers.
    Result<void> finished = publication.finish();
    if (!bytes) {
        return bytes.error();
    }
    for (std::size_t i = 0; i < bytes->size(); ++i) {
        print(publication.topics()[i], publication.journal(), options.common.json, (*bytes)[i], taken.count());
    }
    return finished && options.stay ? serve_until_stopped(publication) : finished;
}

Result<void> publish_input(Engine& engine, Publication& publication, const PubOptions& options) {
    if (const std::size_t most = largest_message(options.publication); options.size > most) {
        return usage_error(fmt::format("--size {}: must be at most {}, the limit for {}", options.size, most,
                                       options.publication.submit ? "a submission" : "any topic"));
    }
    if (const std::size_t most = publication.topics().front().publisher().message_max(); options.size > most) {
        return usage_error(fmt::format("--size {}: must be at most {}, because --history is {}; raise that",
                                       options.size, most, format_size(options.publication.history)));
    }
    return publish(publication, options, [&]() -> Result<std::vector<std::uint64_t>> {
        const Result<std::uint64_t> bytes = InputPublisher(engine, publication, options).run();
        if (!bytes) {
            return bytes.error();
        }
        return std::vector{*bytes};
    });
}

Result<void> publish_messages(Publication& publication, const PubOptions& options) {
    MessageSender sender(publication, options.rate, options.common.json);
    const Result<void> done = publish(publication, options, [&]() -> Result<std::vector<std::uint64_t>> {
        const Result<void> sent = options.json_lines ? sender.send_json_lines(options.publication)
                                                     : sender.send_one(*options.message, options.keyed);
        return sent ? Result(sender.bytes()) : sent.error();
    });
    return done ? sender.verdict() : done;
}

/// Replays as many topics, from `first` on, as can be published at once. Returns how many that were.
Result<std::size_t> play_round(Playback& playback, std::size_t first, const PubOptions& options,
                               const Deadline& deadline) {
    const std::span<const TopicNeeds> rest = std::span(playback.topics()).subspan(first);
    Result<std::vector<Session>> nodes = start_playback_nodes(options.common, options.publication, rest.size());
    if (!nodes) {
        return nodes.error();
    }
    if (std::error_code absent;
        std::filesystem::equivalent(options.playback.folder, nodes->front().config.journal, absent)) {
        Config without = nodes->front().config;
        without.journal.clear();
        const bool needs_one = options.publication.deliver == Deliver::synced || options.publication.restore_latest;
        return usage_error(
            fmt::format("--replay: that folder is this node's `journal` too, and would get each message twice; {}",
                        !without.validate() ? "this node is a replica, so use the --name of another"
                        : needs_one         ? "give the node another with -o journal=DIR"
                                            : "give the node another, or none with -o journal="));
    }
    const std::size_t count = std::min(rest.size(), nodes->size() * kTopicsPerNode);
    if (count < rest.size() && options.stay) {
        return usage_error(
            fmt::format("--stay: this node can serve only {} of the {} topics at once; choose fewer with a pattern. "
                        "One topic can carry many symbols: see `pub --keyed` and `sub --key`",
                        count, rest.size()));
    }
    if (playback.topics().size() > kTopicsPerNode) {
        const JsonObject line = {{"event", "replay_divided"},
                                 {"first", first + 1},
                                 {"last", first + count},
                                 {"topics", playback.topics().size()},
                                 {"nodes", nodes->size()}};
        say("{}\n", options.common.json
                        ? line.as_event()
                        : fmt::format("a node has at most {} topics: replaying topics {}..{} of {} from {} {}",
                                      kTopicsPerNode, first + 1, first + count, playback.topics().size(), nodes->size(),
                                      nodes->size() == 1 ? "node" : "nodes"));
    }
    Result<Publication> publication =
        Publication::open(*nodes, options.publication, options.common.json, rest.first(count), deadline);
    if (!publication) {
        return publication.error();
    }
    const DiskThread disk([&nodes] {
        for (const Session& node : *nodes) {
            answer_peers(node.engine);
        }
    });
    const Result<void> done = publication->stop(
        publish(*publication, options, [&] { return playback.play(*publication, first, options.common.json); }));
    return done ? Result<std::size_t>(count) : done.error();
}

Result<void> play_journal(PubOptions options) {
    options.publication.topic = options.has_topic ? options.publication.topic : ">";
    const Deadline deadline(options.publication.timeout);
    Result<Playback> playback = Playback::open(options.playback, options.publication.topic, deadline);
    if (!playback) {
        return playback.error();
    }
    options.publication.replayed = playback->topics();
    for (std::size_t first = 0; first < playback->topics().size();) {
        const Result<std::size_t> count = play_round(*playback, first, options, deadline);
        if (!count) {
            return count.error();
        }
        first += *count;
    }
    return playback->verdict(options.common.json);
}

Result<void> run(const PubOptions& options) {
    if (options.playback.is_wanted) {
        return play_journal(options);
    }
    if (!options.has_topic && !options.json_lines) {
        return usage_error("TOPIC is required");
    }
    const char* const with_lines = options.lines ? "" : ", and --keyed requires --lines";
    if (options.has_key_limits && !options.keyed && !options.json_lines) {
        return usage_error(fmt::format("--keys-max and --keyed-message-max require --keyed or --replay{}", with_lines));
    }
    if (options.publication.restore_latest && !options.keyed && !options.json_lines && !options.publication.submit) {
        return usage_error(fmt::format("--restore-latest requires --keyed or --replay{}", with_lines));
    }
    if (!options.message && was_closed(STDIN_FILENO)) {
        return system_error("standard input is closed: redirect it from a file or a pipe");
    }
    PublicationOptions settings = options.publication;
    settings.opens_topics_later = !options.has_topic;
    // Any later line may be an event of an exchange's feed, which only a topic with timestamps can carry.
    settings.timestamps = settings.timestamps || (options.json_lines && !settings.submit);
    Result<Session> session = start_publishing(options.common, settings);
    if (!session) {
        return session.error();
    }
    Result<Publication> publication = Publication::open(*session, settings, options.common.json);
    if (!publication) {
        return publication.error();
    }
    const DiskThread disk = keep_polling(session->engine);
    return publication->stop(options.json_lines || options.message
                                 ? publish_messages(*publication, options)
                                 : publish_input(session->engine, *publication, options));
}

void bind(Command& command, PubOptions& options) {
    PublicationOptions& publication = options.publication;
    const auto from_1_to = [](std::uint64_t most) {
        return [most](const std::string& text) {
            const std::uint64_t size = parse_size(text).value_or(1);
            return size >= 1 && size <= most ? "" : "must be 1 byte to " + format_size(most);
        };
    };
    const auto notes = [](bool& is_given) {
        return [&is_given](const std::string&) {
            is_given = true;
            return std::string();
        };
    };
    command
        .add_option("TOPIC", publication.topic, "the topic's name, such as md.xnas; with --replay, an optional pattern")
        .check(notes(options.has_topic));
    const auto take_message = [&options](const std::string& text) {
        options.message = text;
        return std::string();
    };
    const Option message =
        command.add_option_function("MESSAGE", take_message, "one message to publish in place of standard input");
    bind_common_with_defaults(command, options.common);
    const Option replay = bind_playback(command, options.playback).excludes(message);
    const Option lines =
        command.add_flag("--lines", options.lines, "publish each line as one message, without its newline")
            .excludes(replay);
    const Option json_lines = command
                                  .add_flag("--json-lines", options.json_lines,
                                            "publish what `sub` or `journal cat` has written with this option; without "
                                            "TOPIC, each line names its topic")
                                  .excludes(lines)
                                  .excludes(replay)
                                  .excludes(message);
    add_size(command, "--size", options.size, "maximum bytes per message")
        .excludes(json_lines)
        .excludes(message)
        .default_str("16KiB")
        .excludes(lines)
        .excludes(replay)
        .check(from_1_to(std::uint64_t{16} << 20U));
    add_rate(command, "--rate", options.rate, "maximum messages per second").excludes(replay);
    bind_publication(command, publication);
    const Option keyed = command
                             .add_flag("--keyed", options.keyed,
                                       "use each line's first field as its message key, for `sub --key` and conflation")
                             .needs(lines);
    command
        .add_option("--retire-on", options.retire_on,
                    "a line with this second field is the last of its message key, and frees that key")
        .type_name("WORD")
        .excludes(message)
        .needs(keyed);
    command.add_option("--keys-max", publication.keys_max, "maximum number of distinct message keys, up to 2097152")
        .type_name("N")
        .capture_default_str()
        .range(1U, unsigned{kTopicKeysMax})
        .check(notes(options.has_key_limits));
    add_size(command, "--keyed-message-max", publication.keyed_message_max,
             "maximum size of a message that has a message key")
        .check(from_1_to(kTopicKeyedMessageMax))
        .check(notes(options.has_key_limits));
    command.add_flag("--restore-latest", publication.restore_latest,
                     "at the start, read the newest message for each message key from this node's journal");
    command.add_flag("--timestamps", publication.timestamps,
                     "stamp each message with the time at which it is sent, for `sub --times`");
    command.add_flag("--stay", options.stay,
                     "after the input ends, keep serving late subscribers until a signal arrives");
    add_duration(command, "--timeout", publication.timeout, "time limit for the whole command; 0: none");
    bind_json(command, options.common.json);
    command.footer(
        "Exits with 0 when the input has ended and the --hold-for subscribers have received every message. With\n"
        "`-o journal=DIR`, the topic continues from where it ended, and exit code 0 also means that every message\n"
        "is synced. If the disk is full, the command waits for free space. With --submit, exit code 0 means that\n"
        "every message is committed. The command waits through failovers, so give --timeout to limit that.");
}

}  // namespace

void add_pub(Command& root, Run& chosen) {
    add_command<PubOptions>(root, chosen, "pub",
                            "publish a message or standard input on a topic, for any number of subscribers", bind, run);
}

}  // namespace bowline::tools
