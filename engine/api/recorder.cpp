// JournalRecorder: gives journal::Recorder real files and clocks, and the items of a poll.
#include "bowline/recorder.hpp"

#include <algorithm>
#include <new>
#include <optional>
#include <set>
#include <type_traits>
#include <utility>

#include <fmt/format.h>

#include "engine/errors.hpp"
#include "engine/simulation/simulated_machine.hpp"
#include "engine/state.hpp"
#include "engine/topics/topics.hpp"
#include "journal/posix_disk.hpp"
#include "journal/recorder/recorder.hpp"
#include "os/entropy.hpp"
#include "os/memory_limit.hpp"
#include "os/wall_clock.hpp"
#include "protocol/mutant.hpp"
#include "protocol/printable.hpp"
#include "protocol/topics/notices.hpp"
#include "protocol/topics/records.hpp"

namespace bowline {

struct detail::RecorderState {
    explicit RecorderState(journal::Recorder::Options options) : recorder(std::move(options)) {}

    const std::shared_ptr<journal::Disk> kept_disk = engine::callers_disk();
    journal::Disk& disk = *kept_disk;
    journal::Recorder recorder;
    std::vector<Subscription> subscriptions;
    bool is_resumed = false;                  ///< the directory had a recording
    std::vector<std::string> whole_patterns;  ///< a topic that matches one, and has no log, is wanted from message 1
    std::set<std::pair<std::string, std::string>> positioned;  ///< those that begin where the program has said
};

namespace {

journal::ClockReading recorder_clocks() {
    return {static_cast<std::uint64_t>(os::steady_time_ns()), static_cast<std::uint64_t>(os::unix_time_ns())};
}

[[gnu::cold]] journal::Recorder::Options recorder_options(const RecorderOptions& options) {
    using Kind = RecorderWarning::Kind;
    const auto warn = [to = options.on_warning](const RecorderWarning& warning) { to ? to(warning) : void(); };
    const auto on_full = [warn](const journal::LogName& log, const std::string& why) {
        warn({.kind = Kind::full, .publisher = log.publisher, .topic = log.topic, .message = why});
    };
    const auto on_left_out = [warn](const journal::LogName& log, journal::LogCopy::Range range) {
        warn({Kind::gap, log.publisher, log.topic, range.first, range.second - 1});
    };
    return {.segment_bytes = options.segment_bytes,
            .retain_bytes = options.retain_bytes,
            .retain_age_ns = static_cast<std::uint64_t>(options.retain_age.count()),
            .skips_when_full = options.when_full == Config::WhenFull::gap,
            .keeps_inventory = true,
            .keeps = [filter = options.filter](std::string_view topic) { return !filter || filter(topic); },
            .read_clocks = recorder_clocks,
            .entropy = os::entropy,
            .on_full = on_full,
            .on_left_out = on_left_out,
            .on_warning = [warn](const std::string& text) { warn({.message = text}); }};
}

Result<void> recorder_result(const journal::Outcome<void>& outcome) {
    return outcome ? Result<void>() : engine::system_error(outcome.fault().message);
}

std::vector<TopicPosition> topic_positions(const std::vector<journal::Recorder::Position>& positions) {
    std::vector<TopicPosition> all;
    all.reserve(positions.size());
    for (const auto& [name, epoch, next] : positions) {
        all.push_back({name.publisher, name.topic, epoch, next});
    }
    return all;
}

/// A topic that started before the end of its recording would look like a rollback, which removes messages.
/// The earliest subscription that matches a topic decides where it starts.
Result<void> check_continues(journal::Recorder& recorder, topics::SubscriberCalls subscriptions,
                             const topics::Interest& attached) {
    for (const journal::Recorder::Position& end : recorder.positions()) {
        if (!topic_matches(attached.pattern, end.name.topic)) {
            continue;
        }
        const topics::Interest& earliest = subscriptions.earliest_for(end.name.topic);
        if (!earliest.given.contains(topics::TopicOfPublisher(end.name.publisher, end.name.topic))) {
            const std::string message = fmt::format(
                "the {} does not continue the recording of '{}' from '{}': subscribe with its positions()",
                &earliest == &attached ? "subscription" : "earlier subscription to '" + earliest.pattern + "'",
                protocol::printable(end.name.topic), protocol::printable(end.name.publisher));
            recorder.fail({journal::Fault::Kind::refused, message});
            return Error{Error::Kind::misuse, message};
        }
    }
    return {};
}

/// The number at which the recording of a topic begins. It is below that of the `topic_started` event if the topic has
/// lost its first messages before the recorder met it.
std::uint64_t first_to_record(const detail::RecorderState& state, const Event& started, std::uint64_t first_wanted) {
    const auto matches = [&](const std::string& pattern) { return topic_matches(pattern, started.topic()); };
    if (state.recorder.knows({started.peer.name(), started.topic()}) ||
        state.positioned.contains({std::string(started.peer.name()), std::string(started.topic())}) ||
        (first_wanted == 0 && std::ranges::none_of(state.whole_patterns, matches)) ||
        protocol::mutated("engine_first_gap_unstored")) {
        return started.first;
    }
    return std::min(std::max<std::uint64_t>(first_wanted, 1), started.first);
}

/// Runs `call`, which returns a Result. A lack of memory ends the recording, because an item may be queued in part.
template <typename Call>
std::invoke_result_t<Call> with_recorder(const std::unique_ptr<detail::RecorderState>& state, Call call) try {
    return state != nullptr
               ? call()
               : Error{Error::Kind::misuse, "this JournalRecorder has been moved from: use the one it was moved to"};
} catch (const std::bad_alloc&) {
    if (state != nullptr) {
        state->recorder.fail({journal::Fault::Kind::io, "out of memory"});
    }
    return os::no_memory();
}

}  // namespace

JournalRecorder::JournalRecorder(std::unique_ptr<detail::RecorderState> state) : state_(std::move(state)) {}
JournalRecorder::JournalRecorder(JournalRecorder&& other) noexcept = default;
JournalRecorder& JournalRecorder::operator=(JournalRecorder&& other) noexcept = default;
JournalRecorder::~JournalRecorder() = default;

Result<JournalRecorder> JournalRecorder::open(const std::string& folder, const RecorderOptions& options) try {
    if (folder.empty() || folder.contains('\0')) {
        return engine::usage_error("the recorder's path is empty or contains a NUL: name a directory");
    }
    if (options.segment_bytes < (64U << 10U) || options.segment_bytes > (1U << 30U) || options.retain_age.count() < 0) {
        return engine::usage_error("a recorder needs a segment_bytes of 64 KiB to 1 GiB, and a retain_age from 0");
    }
    auto state = std::make_unique<detail::RecorderState>(recorder_options(options));
    BOWLINE_TRY(recorder_result(state->recorder.open(state->disk, folder)));
    state->is_resumed = !state->recorder.positions().empty();
    return JournalRecorder(std::move(state));
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<std::vector<TopicPosition>> JournalRecorder::positions() const {
    return with_recorder(state_, [&] { return Result(topic_positions(state_->recorder.positions())); });
}

Result<void> JournalRecorder::attach(Subscription subscription) {
    return with_recorder(state_, [&]() -> Result<void> {
        BOWLINE_TRY(subscription.hold_until_stored());
        const topics::SubscriberCalls subscriptions = subscription.engine_->topics.get()->subscriber_calls();
        const topics::Interest* const found = subscriptions.find(subscription.id_);
        if (found == nullptr) {
            return Error{Error::Kind::misuse, "the subscription has been cancelled: subscribe again"};
        }
        BOWLINE_TRY(check_continues(state_->recorder, subscriptions, *found));
        subscriptions.ask_for_epochs();
        state_->subscriptions.push_back(subscription);
        if (state_->is_resumed && found->from_first) {
            state_->whole_patterns.push_back(found->pattern);
        }
        for (const auto& [log, position] : found->given) {
            state_->positioned.insert(log);
        }
        return {};
    });
}

void JournalRecorder::on_message(const Message& message) {
    static_cast<void>(with_recorder(state_, [&] {  // the next write() returns a failure
        if (const std::string_view topic = message.topic(); !topic.empty() && !message.is_initial_value()) {
            using protocol::topics::Notices;
            using protocol::topics::Submission;
            const auto sent = message.send_time();
            const std::optional<std::uint64_t> key = message.key();
            const Submission submission =
                sent ? protocol::topics::submission_behind(message.bytes().data(), key.has_value()) : Submission();
            state_->recorder.on_message(
                {message.peer().name(), topic}, message.number(), key, message.bytes(),
                sent ? std::optional(sent->time_since_epoch().count()) : std::nullopt, submission,
                sent ? Notices::behind(message.bytes().data(), key.has_value()) : Notices(), message.epoch());
        }
        return Result<void>();
    }));
}

void JournalRecorder::on_event(const Event& event, std::uint64_t first_wanted) {
    static_cast<void>(with_recorder(state_, [&] {
        const std::string_view topic = event.topic();
        if (!topic.empty() && event.kind == Event::Kind::topic_gap) {
            state_->recorder.on_gap({event.peer.name(), topic}, event.last + 1);
        } else if (event.kind == Event::Kind::topic_incomplete && event.last != 0) {
            state_->recorder.on_lost_end({event.peer.name(), topic}, event.first, event.last + 1);
        } else if (event.kind == Event::Kind::ingest_failed) {
            state_->recorder.on_failed({event.peer.name(), topic});
        } else if (!topic.empty() && event.kind == Event::Kind::topic_ended) {
            state_->recorder.on_ended({event.peer.name(), topic});
        } else if (event.kind == Event::Kind::peer_down) {
            state_->recorder.on_publisher_down(event.peer.name());
        } else if (!topic.empty() && event.kind == Event::Kind::topic_started) {
            const topics::SubscriberCalls subscriptions =
                detail::Access::state(event.peer).engine->topics.get()->subscriber_calls();
            std::vector<journal::Epoch> epochs;
            for (const auto& [epoch, first] :
                 subscriptions.epochs_of(detail::Access::state(event.peer).index, topic, event.last)) {
                epochs.push_back({.id = epoch, .first = first});
            }
            const std::uint64_t first = first_to_record(*state_, event, first_wanted);
            state_->recorder.on_started({event.peer.name(), topic}, {.id = event.last, .first = first}, first_wanted,
                                        std::move(epochs));
            if (first < event.first) {
                state_->recorder.on_gap({event.peer.name(), topic}, event.first);
            }
        }
        return Result<void>();
    }));
}

bool JournalRecorder::has_room() const { return state_ != nullptr && state_->recorder.has_room(); }

Result<void> JournalRecorder::write() {
    return with_recorder(state_, [&] { return recorder_result(state_->recorder.write()); });
}

std::chrono::nanoseconds JournalRecorder::time_until_write() const {
    const std::uint64_t due_ns = state_ != nullptr ? state_->recorder.deadline_ns() : 0;
    return std::chrono::nanoseconds(due_ns - std::min(due_ns, recorder_clocks().monotonic_ns));
}

Result<void> JournalRecorder::mark_stored() {
    return with_recorder(state_, [&] {
        const auto mark = [&](const std::vector<TopicPosition>& stored) -> Result<void> {
            for (Subscription& subscription : state_->subscriptions) {
                BOWLINE_TRY(subscription.mark_stored(stored));
            }
            return {};
        };
        const Result<void> allowed = mark({});  // so that a call on the wrong thread takes no positions
        return allowed ? mark(topic_positions(state_->recorder.take_stored())) : allowed;
    });
}

bool JournalRecorder::has_stored_all() const { return state_ != nullptr && state_->recorder.has_stored_all(); }

Result<void> JournalRecorder::close() {
    const auto attempt = [&] { return state_->recorder.close(); };
    return with_recorder(state_, [&] { return recorder_result(journal::repeat_while_busy(attempt)); });
}

}  // namespace bowline
