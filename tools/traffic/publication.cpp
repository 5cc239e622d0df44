#include "tools/traffic/publication.hpp"

#include <algorithm>
#include <bit>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "protocol/printable.hpp"
#include "protocol/settings_text.hpp"
#include "protocol/topics/names.hpp"
#include "tools/standard_error.hpp"

namespace bowline::tools {

namespace {

constexpr const char* kHoldForAll = "all";
constexpr std::uint64_t kHistoryOptionMin = std::uint64_t{64} << 10U;
constexpr std::uint64_t kHistoryOptionMax = std::uint64_t{1} << 30U;
/// What nodes that are already running get to meet this one and subscribe. Otherwise a file would be over before that.
constexpr std::chrono::milliseconds kMeetingTime(250);
constexpr std::chrono::seconds kMeetingTimeMax(1);

bool is_among(const std::vector<std::string>& names, const std::string& name) {
    return std::ranges::find(names, name) != names.end();
}

}  // namespace

std::vector<Option> bind_publication(Command& command, PublicationOptions& options) {
    const auto history_fault = [](const std::string& text) {
        const std::uint64_t bytes = protocol::parse_size(text).value_or(kHistoryOptionMin);
        const bool is_legal = std::has_single_bit(bytes) && bytes >= kHistoryOptionMin && bytes <= kHistoryOptionMax;
        return is_legal ? std::string() : "must be a power of two from 64KiB to 1GiB, not '" + text + "'";
    };
    return {
        command.add_option("--wait-for", options.wait_for, "begin once so many subscribers are there")
            .type_name("N")
            .range(0U, PublishOptions().subscribers_max),
        command
            .add_option("--hold-for", options.hold_for,
                        "wait for this subscriber rather than overrun it; may be repeated")
            .type_name("all|NAME")
            .one_each_time(),
        add_duration(command, "--hold-limit", options.hold_limit, "how long one of those may stand still or be absent")
            .check([](const std::string& text) {
                return protocol::parse_duration(text) == Duration() ? "must be above 0" : std::string();
            }),
        add_size(command, "--history", options.history, "what is kept for late and slow subscribers; a power of two")
            .check(history_fault),
        add_duration(command, "--linger", options.linger, "how long to wait at the end for the other subscribers"),
    };
}

Result<Session> start_publishing(const CommonOptions& common, const PublicationOptions& options) {
    if (const char* const fault = protocol::topics::fault_of_name(options.topic)) {
        return usage_error(fmt::format("topic '{}' {}", protocol::excerpt(options.topic), fault));
    }
    Result<Config> config = common.config();
    if (!config) {
        return config.error();
    }
    for (const std::string& name : options.hold_for) {
        if (const Result<void> known = name == kHoldForAll ? Result<void>() : require_peer(*config, name); !known) {
            return usage_error("--hold-for: " + known.error().message);
        }
    }
    return start_session(common, *std::move(config), CtlSocket::only_if_named);
}

Publication::Publication(Session& session, const PublicationOptions& options, bool json, Publisher publisher,
                         int descriptor)
    : session_(&session),
      options_(&options),
      json_(json),
      publisher_(publisher),
      descriptor_(descriptor),
      deadline_(options.timeout) {}

Result<Publication> Publication::open(Session& session, const PublicationOptions& options, bool json) {
    PublishOptions settings{.history_bytes = options.history,
                            .hold_for = options.hold_for,
                            .hold_limit = std::chrono::nanoseconds(options.hold_limit.ns()),
                            .keys_max = options.keys_max,
                            .keyed_message_max = static_cast<std::uint32_t>(options.keyed_message_max)};
    settings.hold_for_all = std::erase(settings.hold_for, kHoldForAll) != 0;
    const Result<Publisher> publisher = session.engine.publish(options.topic, settings);
    if (!publisher) {
        return publisher.error();
    }
    const Result<int> descriptor = session.engine.descriptor();
    if (!descriptor) {
        return descriptor.error();
    }
    return Publication(session, options, json, *publisher, *descriptor);
}

Result<void> Publication::turn(std::chrono::nanoseconds length, pollfd other) {
    if (length.count() > 0) {
        publisher_.transmit();
        nap(descriptor_, other, length);
    }
    session_->engine.poll(*this);
    if (stop_requested()) {
        return interrupted_error(fmt::format("after {} messages", publisher_.status().sent));
    }
    return deadline_.check();
}

Result<void> Publication::await_subscribers() {
    const Clock::time_point latest = Clock::now() + kMeetingTimeMax;
    while (options_->wait_for == 0 && Clock::now() < std::min(met_at_ + kMeetingTime, latest)) {
        if (Result<void> well = turn(kNapMax); !well) {
            return well;
        }
    }
    for (;;) {
        const auto there = std::ranges::count(publisher_.subscribers(), true, &SubscriberStatus::up);
        if (std::cmp_greater_equal(there, options_->wait_for)) {
            return {};
        }
        if (const Result<void> well = turn(kNapMax); !well) {
            return system_error(fmt::format("{}: {} of the {} subscribers of --wait-for are there",
                                            well.error().message, there, options_->wait_for));
        }
    }
}

void Publication::on_event(const Event& event) {
    using Kind = Event::Kind;
    if (event.kind == Kind::peer_up) {
        met_at_ = Clock::now();
    }
    if (event.kind != Kind::subscriber_joined && event.kind != Kind::subscriber_left &&
        event.kind != Kind::hold_expired) {
        return;
    }
    const std::string name(event.peer.name());
    if (const std::uint64_t oldest = publisher_.status().oldest;
        event.kind == Kind::subscriber_joined && event.first < oldest && is_among(options_->hold_for, name) &&
        failure_.empty()) {
        failure_ = fmt::format("subscriber '{}' came too late for messages {} to {}", name, event.first, oldest - 1);
    }
    Reader& reader = readers_[name];
    reader.handled = event.kind == Kind::subscriber_joined ? event.first - 1 : event.last;
    if (event.kind != Kind::hold_expired) {
        reader.is_up = reader.is_there = event.kind == Kind::subscriber_joined;
    } else if (reader.handled < publisher_.status().sent && failure_.empty()) {
        failure_ = fmt::format("subscriber '{}' stood still after message {} for --hold-limit {}, and was left behind",
                               event.peer.name(), event.last, protocol::format_duration(options_->hold_limit));
    }
    tell(event);
}

void Publication::tell(const Event& event) const {
    const bool has_joined = event.kind == Event::Kind::subscriber_joined;
    if (json_) {
        const nlohmann::ordered_json line = {{"event", event.name()},
                                             {"subscriber", event.peer.name()},
                                             {has_joined ? "first" : "last", has_joined ? event.first : event.last}};
        say("{}\n", line.dump());
    } else if (has_joined) {
        const std::uint64_t oldest = publisher_.status().oldest;
        say("'{}' reads from message {}{}\n", event.peer.name(), event.first,
            event.first < oldest ? fmt::format(", but the oldest that is kept is {}", oldest) : "");
    } else {
        say("'{}' {} after message {}\n", event.peer.name(),
            event.kind == Event::Kind::hold_expired ? "holds no more" : "has left", event.last);
    }
}

/// Returns whether a subscriber for which the topic holds has moved on.
bool Publication::look() {
    bool has_moved = false;
    for (const SubscriberStatus& status : publisher_.subscribers()) {
        const std::string name(status.peer.name());
        Reader& reader = readers_[name];
        has_moved = has_moved || (status.handled > reader.handled && holds_for(name));
        reader = {.handled = status.handled, .is_there = true, .is_up = status.up};
    }
    return has_moved;
}

/// `all` are those who are there: one may leave when it has had enough, but a named one has to come back.
bool Publication::holds_for(const std::string& name) const {
    const auto found = readers_.find(name);
    const bool is_there = found != readers_.end() && found->second.is_there;
    return is_among(options_->hold_for, name) || (is_there && is_among(options_->hold_for, kHoldForAll));
}

/// Empty if nobody is.
std::string Publication::first_owed() const {
    const std::uint64_t sent = publisher_.status().sent;
    for (const auto& [name, reader] : readers_) {
        if (reader.handled < sent && holds_for(name)) {
            return name;
        }
    }
    const auto is_unseen = [&](const std::string& name) { return name != kHoldForAll && !readers_.contains(name); };
    const auto unseen = std::ranges::find_if(options_->hold_for, is_unseen);
    return sent != 0 && unseen != options_->hold_for.end() ? *unseen : std::string();
}

std::size_t Publication::complete() const {
    const std::uint64_t sent = publisher_.status().sent;
    return static_cast<std::size_t>(
        std::ranges::count_if(readers_, [&](const auto& entry) { return entry.second.handled == sent; }));
}

Result<void> Publication::finish() {
    const std::uint64_t sent = publisher_.status().sent;
    const auto is_reading = [&](const auto& entry) { return entry.second.is_up && entry.second.handled < sent; };
    const Clock::time_point ended_at = Clock::now();
    Clock::time_point moved_at = ended_at;
    for (std::chrono::nanoseconds sleep{};;) {
        // The time is read before the poll, so that a pause of this process is not taken for a subscriber's.
        const Clock::time_point now = Clock::now();
        if (Result<void> well = turn(std::exchange(sleep, kNapMax)); !well) {
            return well;
        }
        moved_at = look() ? Clock::now() : moved_at;
        const std::string owed = first_owed();
        const bool has_given_up = (now - moved_at).count() > options_->hold_limit.ns();
        const bool lingers =
            (now - ended_at).count() < options_->linger.ns() && std::ranges::any_of(readers_, is_reading);
        if (!owed.empty() && has_given_up && failure_.empty()) {
            const std::string limit = protocol::format_duration(options_->hold_limit);
            failure_ =
                readers_.contains(owed)
                    ? fmt::format("subscriber '{}' has had {} of {} messages, and no more within --hold-limit {}", owed,
                                  readers_.at(owed).handled, sent, limit)
                    : fmt::format("'{}' has not subscribed to '{}' within --hold-limit {} of the end", owed,
                                  options_->topic, limit);
        }
        if (!lingers && (owed.empty() || has_given_up)) {
            return failure_.empty() ? Result<void>() : system_error(failure_);
        }
    }
}

void Publication::stop() { session_->engine.stop(IgnoringHandler()); }

}  // namespace bowline::tools
