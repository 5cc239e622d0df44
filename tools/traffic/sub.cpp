// `bowline sub`: topics to standard output, or into a journal.
#include <algorithm>
#include <cerrno>
#include <chrono>
#include <climits>
#include <cstddef>
#include <iterator>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include "bowline/topic.hpp"
#include "tools/cli/command.hpp"
#include "tools/output/standard_output.hpp"
#include "tools/session/disk_thread.hpp"
#include "tools/session/keep_polling.hpp"
#include "tools/session/nap.hpp"
#include "tools/session/session.hpp"
#include "tools/support/system.hpp"
#include "tools/traffic/fresh_batches.hpp"
#include "tools/traffic/message_json.hpp"
#include "tools/traffic/output_stream.hpp"
#include "tools/traffic/pipe_positions.hpp"
#include "tools/traffic/position_file.hpp"
#include "tools/traffic/sub_options.hpp"
#include "tools/traffic/sub_range.hpp"
#include "tools/traffic/sub_record.hpp"
#include "tools/traffic/time_text.hpp"
#include "tools/traffic/topic_feed.hpp"

namespace bowline::tools {

namespace {

constexpr std::size_t kSubBatchBytes = 64 * 1024;
/// A pipe takes PIPE_BUF bytes whole or not at all, so a kill does not leave half of such a batch there.
constexpr std::size_t kSubWholeBatchBytes = PIPE_BUF / 2;
/// While the output is full, the engine still has to answer its peers.
constexpr std::chrono::milliseconds kSubBlockedNap(2);

MessageFields fields_of(const Message& message) {
    return {.publisher = message.peer().name(),
            .topic = message.topic(),
            .epoch = message.epoch(),
            .number = message.number(),
            .key = message.key(),
            .retires_key = message.retires_key(),
            .is_initial_value = message.is_initial_value(),
            .submitter = message.submitter(),
            .submission_number = message.submission_number(),
            .submission_time = message.submission_time(),
            .send_time = message.send_time(),
            .arrival_time = message.arrival_time(),
            .bytes = message.text()};
}

/// The three fields of --times. An initial value was sent for others, so it has no latency.
std::string times_of(const Message& message) {
    const auto submitted = message.submission_time();
    const auto sent = submitted ? submitted : message.send_time();
    const auto arrived = message.arrival_time();
    const bool has_latency = sent && arrived && !message.is_initial_value();
    return (sent ? format_time(*sent) : "-") + ' ' + (arrived ? format_time(*arrived) : "-") + ' ' +
           (has_latency ? std::to_string(std::chrono::nanoseconds(*arrived - *sent).count()) : "-") + ' ';
}

/// Takes a batch from the engine only when the one before has been written out. So a slow output leaves the backlog in
/// the publisher's log, and the subscriptions' positions are those of the output.
class TopicPrinter {
public:
    TopicPrinter(Engine& engine, const SubOptions& options, Beginning beginning, SubRange& range, PositionFile* file)
        : engine_(engine),
          options_(options),
          saves_starts_(file != nullptr && !beginning.is_resumed && beginning.number == 0),
          feed_(engine, options, std::move(beginning)),
          range_(range),
          file_(file),
          output_(STDOUT_FILENO),
          batch_max_(file != nullptr && !file->guards_output()
                         ? kSubWholeBatchBytes
                         : std::max(kSubBatchBytes, output_.bytes_worth_collecting())) {
        if (options.output.json_lines) {
            feed_.report().copy_losses_to(batch_);
        }
        if (options.conflates() && !is_on_disk(STDOUT_FILENO)) {
            output_.shrink_pipe();
            fresh_.emplace(std::chrono::nanoseconds(options.conflate_after.ns()), kSubWholeBatchBytes);
        }
    }

    Result<void> run() {
        const DiskThread disk = keep_polling(engine_);
        Result<void> well = feed_.subscribe();
        if (well && file_ != nullptr) {
            well = feed_.hold_until_stored();
            well = well ? save_positions() : well;
        }
        while (well && (is_batch_open_ || !(feed_.is_done() || range_.is_reached()))) {
            well = is_batch_open_ ? await_output() : fresh_ ? take_fresh_batch() : take_batch();
            well = well && !is_batch_open_ ? range_.look(feed_) : well;
        }
        const std::optional<std::vector<TopicPosition>> earlier = in_pipe_.before_lost_output(output_.written());
        if (earlier) {
            const Result<void> saved = file_->save(*earlier);
            well = saved ? well : saved;
        }
        // After a failure the positions may be ahead of the output.
        const bool is_ahead = is_batch_open_ || earlier;
        well = feed_.finish(well, is_ahead ? std::vector<TopicPosition>() : range_.clamp(feed_.positions()));
        // A subscriber that cancels raises no alert, so one whose output has failed does not.
        const bool has_failed = output_.error_number() != 0 && output_.error_number() != EPIPE;
        if (file_ == nullptr ? !has_failed : !is_ahead) {
            feed_.leave();
        }
        return well;
    }

    void on_message(const Message& message) {
        if (!range_.admits(message) || !feed_.take(message)) {
            return;
        }
        options_.output.json_lines ? append_json_line(batch_, fields_of(message)) : append_plain(message);
        if (batch_.size() >= batch_max_) {
            engine_.break_poll();
        }
    }

    void on_event(const Event& event) {
        if (const std::optional<Event> part = range_.clip(event)) {
            feed_.on_event(*part);
        }
        has_lost_end_ = has_lost_end_ || event.kind == Event::Kind::topic_incomplete;
        if (file_ != nullptr && event.kind == Event::Kind::topic_started) {
            file_->gone_topics().on_started(std::string(event.peer.name()), std::string(event.topic()));
        } else if (file_ != nullptr &&
                   (event.kind == Event::Kind::topic_ended || event.kind == Event::Kind::peer_down)) {
            file_->gone_topics().on_gone(std::string(event.peer.name()), std::string(event.topic()));
        }
        if (saves_starts_ && event.kind == Event::Kind::topic_started) {
            starts_.push_back({std::string(event.peer.name()), std::string(event.topic()), event.last, event.first});
        }
    }

private:
    using Clock = std::chrono::steady_clock;

    void append_plain(const Message& message) {
        if (options_.output.label) {
            const fmt::format_int number(message.number());
            batch_.append(message.peer().name()).append(" ").append(message.topic()).append(" ");
            batch_.append(number.data(), number.size()).append(" ");
        }
        if (options_.output.times) {
            batch_ += times_of(message);
        }
        batch_ += message.text();
        if (options_.output.lines || (is_on_terminal_ && !message.text().ends_with('\n'))) {
            batch_ += '\n';
        }
    }

    /// Leaves the messages in the engine, which conflates them, until the output can take them.
    Result<void> take_fresh_batch() {
        if (!output_.has_room() && !stop_requested()) {
            nap(-1, {STDOUT_FILENO, POLLOUT, 0}, kSubBlockedNap);
            answer_peers(engine_);
            return feed_.deadline().check();
        }
        fresh_->on_room(Clock::now());
        batch_max_ = fresh_->bytes();
        return take_batch();
    }

    Result<void> take_batch() {
        const Result<bool> has_items = feed_.poll(*this);
        if (!has_items || !*has_items) {
            return has_items ? rest() : has_items.error();
        }
        fill_batch();
        is_batch_open_ = true;
        if (Result<void> noted = file_ != nullptr ? announce_batch() : Result<void>(); !noted) {
            return noted;
        }
        output_.write(std::as_bytes(std::span(batch_)));
        if (fresh_) {
            fresh_->on_write(batch_.size(), Clock::now());
        }
        batch_.clear();
        return close_batch();
    }

    /// Adds what else has arrived, if the output is a file.
    void fill_batch() {
        const std::size_t enough = std::min(batch_max_, output_.bytes_worth_collecting());
        feed_.poll_more(*this, [&] { return batch_.size() < enough; });
    }

    Result<void> announce_batch() {
        Result<void> added;
        if (!starts_.empty()) {
            in_pipe_.add(starts_);
            added = file_->add(std::exchange(starts_, {}));
        }
        in_pipe_.note(output_.written(), file_->positions());
        return added ? file_->announce(batch_.size()) : added;
    }

    Result<void> save_positions() {
        // The polls during the write can pass over further messages, which the file does not cover.
        const std::vector<TopicPosition> polled = feed_.polled_positions();
        const Result<void> saved = file_->save(feed_.positions());
        return saved ? feed_.mark_stored(polled) : saved;
    }

    /// Whether messages have been filtered out, conflated or lost since the last save. A publisher that holds for this
    /// node waits until they are saved too.
    [[nodiscard]] bool has_passed_over_messages() const {
        const auto is_same = [](const TopicPosition& one, const TopicPosition& other) {
            return one.next == other.next && one.epoch == other.epoch;
        };
        return (options_.leaves_out() || has_lost_end_) &&
               !std::ranges::equal(feed_.positions(), file_->positions(), is_same);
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
        return closed && is_batch_open_ ? feed_.deadline().check() : closed;
    }

    Result<void> close_batch() {
        if (!output_.error().empty()) {
            return output_error(output_.error_number());
        }
        if (output_.pending() != 0) {
            return {};
        }
        is_batch_open_ = false;
        feed_.report().flush();
        return file_ != nullptr ? save_positions() : Result<void>();
    }

    Result<void> rest() {
        if (Result<void> saved = file_ != nullptr && has_passed_over_messages() ? save_positions() : Result<void>();
            !saved) {
            return saved;
        }
        const Result<int> output = feed_.rest({STDOUT_FILENO, 0, 0});
        if (!output) {
            return output.error();
        }
        // As in `sub | head`, whose reader leaves while no message comes.
        const bool is_closed = (*output & (POLLERR | POLLHUP)) != 0;
        return is_closed ? output_error(EPIPE) : Result<void>();
    }

    Engine& engine_;
    const SubOptions& options_;
    bool saves_starts_;  // because the next run would begin elsewhere in a log that has no position
    TopicFeed feed_;
    SubRange& range_;
    PositionFile* file_;
    const bool is_on_terminal_ = ::isatty(STDOUT_FILENO) != 0;
    OutputStream output_;
    PipePositions in_pipe_{STDOUT_FILENO};
    std::size_t batch_max_;
    std::optional<FreshBatches> fresh_;  // sets batch_max_
    std::string batch_;
    std::vector<TopicPosition> starts_;  // in this batch
    bool is_batch_open_ = false;         // taken from the engine, and not yet written out
    bool has_lost_end_ = false;          // a position passes that only in a later poll
    std::optional<Clock::time_point> give_up_at_;
};

/// The position in a replicated topic has the name of the node that stored it. It holds for every
/// node, so each such topic keeps only its furthest one.
std::vector<TopicPosition> under_own_name(std::vector<TopicPosition> stored, const std::string& name) {
    constexpr std::uint64_t kReplicatedEpochStep = 65536;  // any other topic's epoch is odd
    std::map<std::string, TopicPosition> replicated;
    std::erase_if(stored, [&](const TopicPosition& it) {
        if (it.epoch == 0 || it.epoch % kReplicatedEpochStep != 0) {
            return false;
        }
        if (TopicPosition& kept = replicated[it.topic]; std::tie(kept.epoch, kept.next) < std::tie(it.epoch, it.next)) {
            kept = {name, it.topic, it.epoch, it.next};
        }
        return true;
    });
    for (auto& [topic, position] : replicated) {
        stored.push_back(std::move(position));
    }
    return stored;
}

Result<void> run(const SubOptions& options) {
    if (options.journal.empty() && was_closed(STDOUT_FILENO)) {
        return system_error("standard output is closed: redirect it to a file, a pipe or /dev/null");
    }
    for (const std::string& pattern : options.patterns) {
        if (const Result<void> valid = check_topic_pattern(pattern); !valid) {
            return valid.error();
        }
    }
    Result<Beginning> beginning = Beginning::of(options);
    if (!beginning) {
        return beginning.error();
    }
    Result<Config> config = options.common.config();
    if (!config) {
        return config.error();
    }
    if (Result<void> set =
            options.output.times || options.output.json_lines ? config->set("arrival_times", "on") : Result<void>();
        !set) {
        return set;
    }
    if (!options.journal.empty()) {
        if (options.common.has_made_up_name(*config)) {
            return usage_error(
                "--journal needs --name, because a recorder must keep its name from one run to the next");
        }
        return record_topics(options, *std::move(beginning), *std::move(config));
    }
    std::optional<PositionFile> file;
    if (!options.position_file.empty()) {
        Result<PositionFile> opened = PositionFile::open(options.position_file, STDOUT_FILENO);
        if (!opened) {
            return opened.error();
        }
        file.emplace(*std::move(opened));
    }
    Result<Session> session = start_session(options.common, *std::move(config), CtlSocket::only_if_named);
    if (!session) {
        return session.error();
    }
    SubRange range(session->engine, options);
    if (Result<void> prepared = range.prepare(*beginning); !prepared) {
        return prepared;
    }
    if (file) {
        beginning->go_on_from(under_own_name(file->positions(), session->config.name));
        if (file->has_been_saved()) {
            beginning->read_new_logs_whole();
        }
        if (SubscribeOptions& it = beginning->options; file->dropped_at_ns() != 0) {  // so that nothing comes twice
            it.from = From::time;
            it.since = std::max(it.since, decltype(it.since)(std::chrono::nanoseconds(file->dropped_at_ns())));
        }
    }
    Result<void> done =
        TopicPrinter(session->engine, options, *std::move(beginning), range, file ? &*file : nullptr).run();
    session->config.replicas.empty() ? session->engine.stop()
                                     : session->engine.stop(IgnoringHandler(), linger_of(session->config));
    return done;
}

}  // namespace

void add_sub(Command& root, Run& chosen) {
    add_command<SubOptions>(root, chosen, "sub", "write the messages of topics to standard output, or record them",
                            bind_sub, run);
}

}  // namespace bowline::tools
