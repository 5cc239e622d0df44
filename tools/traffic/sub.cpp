// `bowline sub`: topics to standard output.
#include <algorithm>
#include <chrono>
#include <climits>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include "bowline/topic.hpp"
#include "os/standard_descriptors.hpp"
#include "protocol/printable.hpp"
#include "protocol/settings_text.hpp"
#include "protocol/topics/names.hpp"
#include "tools/command.hpp"
#include "tools/deadline.hpp"
#include "tools/nap.hpp"
#include "tools/session.hpp"
#include "tools/traffic/output_stream.hpp"
#include "tools/traffic/position_file.hpp"
#include "tools/traffic/sub_report.hpp"
#include "tools/traffic/topic_text.hpp"

namespace bowline::tools {

namespace {

constexpr std::size_t kSubBatchBytes = 64 * 1024;
/// A pipe takes PIPE_BUF bytes whole or not at all, so a kill does not leave half of such a batch there.
constexpr std::size_t kSubWholeBatchBytes = PIPE_BUF / 2;
/// While the output is full, the engine still has to answer its peers.
constexpr std::chrono::milliseconds kSubBlockedNap(2);
/// A publisher's last messages may be handed out after the news that it is down.
constexpr std::chrono::milliseconds kSubQuietTime(100);
constexpr unsigned kSubQuietPolls = 4;

struct SubOptions {
    CommonOptions common;
    std::vector<std::string> patterns;
    std::vector<std::string> from;
    Behind when_behind = Behind::gap;
    std::string position_file;
    std::uint64_t count = 0;  ///< 0: no limit
    bool lines = false;
    bool label = false;
    bool until_end = false;
    Duration wait = Duration::s(10);
    Duration timeout;
};

/// Where --from and the position file say to begin.
struct Beginning {
    SubscribeOptions options;
    std::uint64_t number = 0;  ///< of `--from NUMBER`
};

bool is_same_log(const TopicPosition& one, const TopicPosition& other) {
    return one.publisher == other.publisher && one.topic == other.topic;
}

Result<Beginning> beginning_of(const SubOptions& options) {
    Beginning beginning{.options = {.when_behind = options.when_behind}};
    std::vector<TopicPosition>& positions = beginning.options.positions;
    unsigned general = 0;
    for (const std::string& text : options.from) {
        const std::uint64_t number = protocol::parse_count(text).value_or(0);
        const std::optional<TopicPosition> position = parse_position(text);
        const auto takes_it = [&](const std::string& pattern) {
            return protocol::topics::matches(pattern, position->topic);
        };
        const auto repeats = [&](const TopicPosition& other) { return is_same_log(*position, other); };
        const char* fault = nullptr;
        if (text == "now" || text == "first" || number != 0) {
            beginning.options.from = text == "now" ? From::now : From::first;
            beginning.number = number;
            fault = ++general > 1 ? "only one --from may be now, first or a number" : nullptr;
        } else if (!position) {
            fault = "must be now, first, a message's number, or PUBLISHER:TOPIC:EPOCH:NUMBER as `sub` prints it";
        } else if (std::ranges::none_of(options.patterns, takes_it)) {
            fault = "no pattern matches that topic";
        } else if (std::ranges::any_of(positions, repeats)) {
            fault = "that log has a position already";
        } else {
            positions.push_back(*position);
        }
        if (fault != nullptr) {
            return usage_error(fmt::format("--from {}: {}", protocol::excerpt(text), fault));
        }
    }
    return beginning;
}

/// Takes a batch from the engine only when the one before has been written out. So a slow output leaves the backlog in
/// the publisher's log, and the subscriptions' positions are those of the output.
class TopicPrinter {
public:
    TopicPrinter(Engine& engine, const SubOptions& options, Beginning beginning, PositionFile* file)
        : engine_(engine),
          options_(options),
          beginning_(std::move(beginning)),
          file_(file),
          batch_max_(file != nullptr && !file->guards_output() ? kSubWholeBatchBytes : kSubBatchBytes),
          deadline_(options.timeout),
          output_(STDOUT_FILENO),
          report_(options.common.json) {
        for (const TopicPosition& position : beginning_.options.positions) {
            logs_[{position.publisher, position.topic}] = {.epoch = position.epoch};
        }
    }

    Result<void> run() {
        Result<void> well = subscribe();
        while (well && !is_done_) {
            well = output_.pending() == 0 ? take_batch() : await_output();
        }
        // After a failure the positions may be ahead of the output.
        report_.summary(messages_, bytes_, is_batch_open_ ? std::vector<TopicPosition>() : positions());
        report_.flush();
        if (well && report_.gaps() != 0) {
            return system_error(fmt::format("missed {} messages, in {} {}", report_.missed(), report_.gaps(),
                                            report_.gaps() == 1 ? "gap" : "gaps"));
        }
        return well;
    }

    void on_message(const Message& message) {
        if (message.topic().empty() || message.number() < floor_of(message.peer(), message.topic())) {
            return;
        }
        if (options_.label) {
            fmt::format_to(std::back_inserter(batch_), "{} {} {} ", message.peer().name(), message.topic(),
                           message.number());
        }
        batch_ += message.text();
        if (options_.lines) {
            batch_ += '\n';
        }
        bytes_ += message.bytes().size();
        if (++messages_ == options_.count || batch_.size() >= batch_max_) {
            engine_.break_poll();
        }
    }

    void on_event(const Event& event) {
        using Kind = Event::Kind;
        if (event.kind == Kind::topic_started) {
            on_started(event);
        } else if (event.kind == Kind::topic_gap) {
            if (const std::uint64_t floor = floor_of(event.peer, event.topic()); event.last >= floor) {
                report_.gap(event, std::max(event.first, floor), event.last);
            }
        } else if (event.kind == Kind::topic_refused) {
            report_.refused(event);
        } else if (event.kind == Kind::peer_up || event.kind == Kind::peer_down) {
            Source& source = sources_[event.peer];
            source.down = event.down;
            source.since = Clock::now();
            if (source.publishes && event.kind == Kind::peer_down) {
                report_.publisher_down(event);
            }
        }
    }

private:
    using Clock = std::chrono::steady_clock;

    struct Log {
        std::uint64_t epoch = 0;
        bool is_replaced = false;  ///< `--from NUMBER` meant the one before
    };
    struct Source {
        bool publishes = false;
        Event::Down down = Event::Down::none;
        Clock::time_point since;
    };

    Result<void> subscribe() {
        for (const std::string& pattern : options_.patterns) {
            const Result<Subscription> subscription = engine_.subscribe(pattern, beginning_.options);
            if (!subscription) {
                return subscription.error();
            }
            subscriptions_.push_back(*subscription);
        }
        const Result<int> descriptor = engine_.descriptor();
        descriptor_ = descriptor ? *descriptor : -1;
        return descriptor ? Result<void>() : descriptor.error();
    }

    /// A position that no pattern matches is kept for a later run.
    [[nodiscard]] std::vector<TopicPosition> positions() const {
        std::map<std::pair<std::string, std::string>, TopicPosition> found;
        for (std::size_t i = 0; i < subscriptions_.size(); ++i) {
            for (const TopicPosition& position : subscriptions_[i].positions()) {
                const auto [at, is_new] = found.try_emplace({position.publisher, position.topic}, position);
                if (!is_new && protocol::topics::matches(options_.patterns[i], position.topic)) {
                    at->second = position;
                }
            }
        }
        std::vector<TopicPosition> all;
        std::ranges::transform(found, std::back_inserter(all), [](auto& entry) { return std::move(entry.second); });
        return all;
    }

    /// The engine begins at a number only within a known epoch. So `--from NUMBER` reads from the oldest, and skips.
    [[nodiscard]] std::uint64_t floor_of(Peer publisher, std::string_view topic) const {
        const bool applies =
            beginning_.number != 0 && !logs_.at({std::string(publisher.name()), std::string(topic)}).is_replaced;
        return applies ? beginning_.number : 0;
    }

    void on_started(const Event& event) {
        sources_[event.peer].publishes = true;
        const auto [at, is_new] =
            logs_.try_emplace({std::string(event.peer.name()), std::string(event.topic())}, Log{.epoch = event.last});
        const bool replaces = at->second.epoch != event.last;
        at->second = {.epoch = event.last, .is_replaced = at->second.is_replaced || replaces};
        const std::uint64_t floor = floor_of(event.peer, event.topic());
        const bool is_too_late = is_new && floor != 0 && event.first > floor;
        report_.started(event, is_too_late ? floor : std::max(floor, event.first), replaces);
        if (is_too_late) {
            report_.gap(event, floor, event.first - 1);
        }
    }

    Result<void> take_batch() {
        if (stop_requested()) {
            is_done_ = true;
            return options_.count == 0 && !options_.until_end
                       ? Result<void>()
                       : interrupted_error(fmt::format("after {} messages", messages_));
        }
        if (Result<void> well = deadline_.check(); !well) {
            return well;
        }
        constexpr std::size_t kItemsMax = 1024;
        if (engine_.poll(*this, kItemsMax) == 0) {
            return rest();
        }
        empty_polls_ = 0;
        is_batch_open_ = true;
        if (Result<void> noted = file_ != nullptr ? file_->announce(batch_.size()) : Result<void>(); !noted) {
            return noted;
        }
        output_.write(std::as_bytes(std::span(batch_)));
        batch_.clear();
        return close_batch();
    }

    Result<void> await_output() {
        nap(-1, {STDOUT_FILENO, POLLOUT, 0}, kSubBlockedNap);
        engine_.poll(*this, 0);
        if (output_.flush_some() != 0 || !stop_requested()) {
            give_up_at_.reset();
        } else if (!give_up_at_) {
            give_up_at_ = Clock::now() + std::chrono::seconds(1);
        } else if (Clock::now() > *give_up_at_) {
            return interrupted_error("while standard output was full");
        }
        const Result<void> closed = close_batch();
        return closed && is_batch_open_ ? deadline_.check() : closed;
    }

    Result<void> close_batch() {
        if (!output_.error().empty()) {
            return system_error("cannot write standard output: " + output_.error());
        }
        if (output_.pending() != 0) {
            return {};
        }
        is_batch_open_ = false;
        is_done_ = options_.count != 0 && messages_ == options_.count;
        report_.flush();
        return file_ != nullptr ? file_->save(positions()) : Result<void>();
    }

    /// Nothing has come.
    Result<void> rest() {
        const Clock::time_point now = Clock::now();
        if (empty_polls_++ == 0) {
            quiet_since_ = now;
        }
        const bool cannot_reach_count = options_.count != 0 && messages_ + report_.missed() >= options_.count;
        if ((options_.until_end || cannot_reach_count) && empty_polls_ > kSubQuietPolls &&
            now - quiet_since_ > kSubQuietTime) {
            if (Result<void> well = look_for_the_end(now); !well || is_done_) {
                return well;
            }
        }
        // As in `sub | head`, whose reader leaves while no message comes.
        const bool is_closed = (nap(descriptor_, {STDOUT_FILENO, 0, 0}) & (POLLERR | POLLHUP)) != 0;
        return is_closed ? system_error("cannot write standard output: its reader has gone") : Result<void>();
    }

    Result<void> look_for_the_end(Clock::time_point now) {
        Result<void> ending;
        bool has_publisher = false;
        for (const auto& [peer, source] : sources_) {
            has_publisher = has_publisher || source.publishes;
            if (!source.publishes || source.down == Event::Down::stopped) {
                continue;
            }
            if (source.down == Event::Down::none || (now - source.since).count() <= options_.wait.ns()) {
                return {};
            }
            ending = system_error(fmt::format("publisher '{}' has been down for --wait {}, without having stopped",
                                              peer.name(), protocol::format_duration(options_.wait)));
        }
        is_done_ = has_publisher;
        if (is_done_ && ending && messages_ + report_.missed() < options_.count) {
            return system_error(
                fmt::format("the end came after {} of the {} messages of --count", messages_, options_.count));
        }
        return ending;
    }

    Engine& engine_;
    const SubOptions& options_;
    Beginning beginning_;
    PositionFile* file_;
    std::size_t batch_max_;
    Deadline deadline_;
    OutputStream output_;
    SubReport report_;
    int descriptor_ = -1;
    std::vector<Subscription> subscriptions_;
    std::map<std::pair<std::string, std::string>, Log> logs_;  // by publisher and topic
    std::unordered_map<Peer, Source> sources_;
    std::string batch_;
    bool is_batch_open_ = false;  // taken from the engine, and not yet written out
    bool is_done_ = false;
    std::uint64_t messages_ = 0;
    std::uint64_t bytes_ = 0;
    std::uint64_t empty_polls_ = 0;
    Clock::time_point quiet_since_;
    std::optional<Clock::time_point> give_up_at_;
};

Result<void> run(const SubOptions& options) {
    if (os::was_closed(STDOUT_FILENO)) {
        return system_error("standard output is closed: redirect it to a file, a pipe or /dev/null");
    }
    for (const std::string& pattern : options.patterns) {
        if (const char* const fault = protocol::topics::fault_of_pattern(pattern)) {
            return usage_error(fmt::format("pattern '{}' {}", protocol::excerpt(pattern), fault));
        }
    }
    Result<Beginning> beginning = beginning_of(options);
    if (!beginning) {
        return beginning.error();
    }
    Result<Config> config = options.common.config();
    if (!config) {
        return config.error();
    }
    std::optional<PositionFile> file;
    if (!options.position_file.empty()) {
        Result<PositionFile> opened = PositionFile::open(options.position_file, STDOUT_FILENO);
        if (!opened) {
            return opened.error();
        }
        // The file wins, so that the same command line serves for every start.
        std::vector<TopicPosition>& positions = beginning->options.positions;
        for (const TopicPosition& saved : file.emplace(*std::move(opened)).positions()) {
            std::erase_if(positions, [&](const TopicPosition& given) { return is_same_log(given, saved); });
            positions.push_back(saved);
        }
    }
    Result<Session> session = start_session(options.common, *std::move(config), CtlSocket::only_if_named);
    if (!session) {
        return session.error();
    }
    Result<void> done = TopicPrinter(session->engine, options, *std::move(beginning), file ? &*file : nullptr).run();
    session->engine.stop();
    return done;
}

void bind(Command& command, SubOptions& options) {
    command.add_option("PATTERN", options.patterns, "a topic's name; `*` stands for one part, and `>` for the rest")
        .required();
    bind_common(command, options.common);
    const Option lines = command.add_flag("--lines", options.lines, "write a newline after each message");
    command.add_flag("--label", options.label, "and its publisher, topic and number before it").needs(lines);
    command.add_option("--from", options.from, "where to begin; one POSITION for each log, as `sub` prints at its end")
        .type_name("now|first|NUMBER|POSITION")
        .default_str("now")
        .one_each_time();
    command.add_option("--position-file", options.position_file, "keep the positions there, and go on from them")
        .type_name("FILE");
    const auto take_behind = [&options](const std::string& text) {
        options.when_behind = text == "latest" ? Behind::latest : Behind::gap;
        return text == "gap" || text == "latest" ? "" : "must be gap or latest, not '" + text + "'";
    };
    command
        .add_option_function("--when-behind", take_behind, "skip what is gone, or get its newest message of each key")
        .type_name("gap|latest")
        .default_str("gap");
    command.add_option("--count", options.count, "end after so many messages").type_name("N").positive();
    command.add_flag("--until-end", options.until_end, "end when the publishers that were read have stopped");
    add_duration(command, "--wait", options.wait, "--until-end: how long to wait for a publisher that is down");
    add_duration(command, "--timeout", options.timeout, "time limit for the whole command; 0: none");
    bind_json(command, options.common.json);
    command.footer("Gaps go to standard error, by number. Exits with 1 if there was one.");
}

}  // namespace

void add_sub(Command& root, Run& chosen) {
    add_command<SubOptions>(root, chosen, "sub", "write the messages of topics to standard output", bind, run);
}

}  // namespace bowline::tools
