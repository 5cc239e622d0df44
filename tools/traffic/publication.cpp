#include "tools/traffic/publication.hpp"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <set>
#include <system_error>
#include <utility>

#include <fmt/format.h>

#include "tools/support/text.hpp"
#include "tools/traffic/topic_limits.hpp"

namespace bowline::tools {

namespace {

/// What nodes that are already running get to meet this one and subscribe. Otherwise a file would be over before that.
constexpr std::chrono::milliseconds kMeetingTime(250);
constexpr std::chrono::seconds kMeetingTimeMax(1);
constexpr std::chrono::milliseconds kMeetingTimePerTopic(5);

/// `10`, `10x`, `0.5x` or `max`.
std::optional<double> parse_speed(const std::string& text) {
    if (same_word(text, "max")) {
        return 0;
    }
    double value = 0;
    const char* const end = text.data() + text.size() - (text.ends_with('x') || text.ends_with('X') ? 1 : 0);
    const auto [stopped, error] = std::from_chars(text.data(), end, value);
    return error == std::errc{} && stopped == end && std::isfinite(value) && value > 0 ? std::optional(value)
                                                                                       : std::nullopt;
}

PublishOptions enlarged_for(const TopicNeeds& needs, PublishOptions settings) {
    settings.timestamps = settings.timestamps || needs.has_ingest_events;
    const std::size_t message_bytes = needs.message_bytes + (needs.has_ingest_events ? kIngestEventsBytes : 0) +
                                      (settings.timestamps ? kTopicTimestampBytes : 0);
    while (topic_message_max(settings.history_bytes) < message_bytes && settings.history_bytes < kTopicHistoryMax) {
        settings.history_bytes *= 2;
    }
    settings.keys_max =
        static_cast<std::uint32_t>(std::clamp<std::size_t>(needs.keys, settings.keys_max, kTopicKeysMax));
    settings.keyed_message_max = static_cast<std::uint32_t>(
        std::clamp<std::size_t>(needs.keyed_message_bytes, settings.keyed_message_max, kTopicKeyedMessageMax));
    return settings;
}

constexpr std::uint64_t kSubmissionReportsNamed = 5;  // in the final error

/// A submitter has no subscribers and no journal.
PublishOptions for_submitting(const PublishOptions& own, Duration expire_after) {
    return {.history_bytes = own.history_bytes,
            .keys_max = own.keys_max,
            .keyed_message_max = std::min<std::uint32_t>(own.keyed_message_max, kKeyedSubmissionMax),
            .timestamps = own.timestamps,
            .submit = true,
            .expire_after = std::chrono::nanoseconds(expire_after.ns())};
}

bool is_replicated(const Config& config, const std::string& topic) {
    return std::ranges::any_of(config.replicas,
                               [&](const std::string& entry) { return entry.starts_with(topic + '='); });
}

/// Whether --submit leaves out the topics that the setting `replicas` does not list. A day may have both kinds.
bool submits_only_listed(const Config& config, const PublicationOptions& options) {
    return std::ranges::any_of(options.replayed, [&](const TopicNeeds& it) { return is_replicated(config, it.name); });
}

/// The given options that a submitter cannot have.
std::string unfit_for_submitting(const PublicationOptions& options) {
    std::string list;
    for (const auto& [name, is_given] : {std::pair("--wait-for", options.wait_for != 0),
                                         {"--hold-for", !options.hold_for.empty()},
                                         {"--deliver", options.deliver != Deliver::at_once},
                                         {"--restore-latest", options.restore_latest},
                                         {"--keyed-message-max", options.keyed_message_max > kKeyedSubmissionMax}}) {
        if (is_given) {
            list += fmt::format("{}{}", list.empty() ? "" : " and ", name);
        }
    }
    return list;
}

Result<void> check_submitting(const Config& config, const PublicationOptions& options) {
    const TopicNeeds named{.name = options.topic};
    const std::span<const TopicNeeds> topics = options.replayed.empty() ? std::span(&named, 1) : options.replayed;
    const bool is_selective = submits_only_listed(config, options);
    const auto is_listed = [&](const TopicNeeds& it) { return is_replicated(config, it.name); };
    const bool has_own_topics = is_selective && !std::ranges::all_of(topics, is_listed);
    const std::string unfit = has_own_topics ? "" : unfit_for_submitting(options);
    if (!options.submit && options.expire_after != Duration()) {
        return usage_error("--expire-after is for replicated topics: add --submit, or leave it out");
    }
    if (options.submit && !unfit.empty()) {
        return usage_error(
            fmt::format("{} cannot be used with --submit: the replicas store the topic and serve its "
                        "subscribers, and a message with a key has at most {} bytes",
                        unfit, kKeyedSubmissionMax));
    }
    for (const TopicNeeds& topic : topics) {
        if (!is_listed(topic) && (is_selective || !options.submit)) {
            continue;
        }
        if (topic.message_bytes > kSubmissionMax || topic.keyed_message_bytes > kKeyedSubmissionMax) {
            const bool is_keyed = topic.keyed_message_bytes > kKeyedSubmissionMax;
            return system_error(fmt::format(
                "cannot replay into the replicated topic '{}': a message {} a key has {} bytes, and may have {}",
                topic.name, is_keyed ? "with" : "without", is_keyed ? topic.keyed_message_bytes : topic.message_bytes,
                is_keyed ? kKeyedSubmissionMax : kSubmissionMax));
        }
        if (!options.submit) {
            return system_error(fmt::format("cannot publish '{}': it is a replicated topic; add --submit{}{}",
                                            topic.name, unfit.empty() ? "" : ", and leave out ", unfit));
        }
    }
    return {};
}

}  // namespace

std::vector<Option> bind_publication(Command& command, PublicationOptions& options) {
    const auto history_fault = [](const std::string& text) {
        const std::uint64_t bytes = parse_size(text).value_or(kTopicHistoryMin);
        const bool is_legal = std::has_single_bit(bytes) && bytes >= kTopicHistoryMin && bytes <= kTopicHistoryMax;
        return is_legal ? std::string() : "must be a power of two from 64KiB to 1GiB, not '" + text + "'";
    };
    const auto take_deliver = [&options](const std::string& text) {
        const std::string word = lower_case(text);
        options.deliver = word == "synced" ? Deliver::synced : Deliver::at_once;
        return word == "synced" || word == "at_once" ? "" : "must be at_once or synced, not '" + text + "'";
    };
    return {
        command.add_option("--wait-for", options.wait_for, "start publishing once this many subscribers have joined")
            .type_name("N")
            .range(0U, PublishOptions().subscribers_max),
        command
            .add_option("--hold-for", options.hold_for,
                        "let this subscriber apply back-pressure instead of missing messages; may be repeated")
            .type_name("all|NAME")
            .one_each_time(),
        add_duration(command, "--hold-limit", options.hold_limit,
                     "how long a --hold-for subscriber may make no progress or be absent")
            .check([](const std::string& text) {
                return parse_duration(text) == Duration() ? "must be above 0" : std::string();
            }),
        add_size(command, "--history", options.history,
                 "bytes kept in memory for late and slow subscribers; a power of two")
            .check(history_fault),
        add_duration(command, "--linger", options.linger,
                     "how long to wait at the end for subscribers that are not in --hold-for"),
        command
            .add_option_function("--deliver", take_deliver,
                                 "deliver messages immediately, or only after the journal has synced them")
            .type_name("at_once|synced")
            .default_str("at_once"),
        command.add_flag("--submit", options.submit,
                         "submit to the replicated topic of that name, instead of publishing one's own"),
        add_duration(command, "--expire-after", options.expire_after,
                     "with --submit, drop a message that no leader has put in order within this time; 0: never"),
    };
}

Option add_speed(Command& command, double& speed, const std::string& help) {
    const auto take = [&speed](const std::string& text) {
        const std::optional<double> factor = parse_speed(text);
        speed = factor.value_or(speed);
        return factor ? "" : "must be a factor such as '1x', '10x' or '0.5x', or 'max', not '" + text + "'";
    };
    return command.add_option_function("--speed", take, help).type_name("1x|10x|max").default_str("1x");
}

Result<Session> start_publishing(const CommonOptions& common, const PublicationOptions& options) {
    if (const Result<void> valid =
            options.replayed.empty() && !options.opens_topics_later ? check_topic_name(options.topic) : Result<void>();
        !valid) {
        return valid.error();
    }
    Result<Config> config = common.config();
    if (!config) {
        return config.error();
    }
    if (const Result<void> fit = check_submitting(*config, options); !fit) {
        return fit.error();
    }
    if (!config->journal.empty() && common.has_made_up_name(*config)) {
        return usage_error(
            "a journal needs --name, because a publisher continues the topics that it has stored under its name");
    }
    if (options.deliver == Deliver::synced && config->journal.empty()) {
        return usage_error("--deliver synced needs a journal: name its folder with -o journal=DIR");
    }
    if (options.restore_latest && config->journal.empty()) {
        return usage_error("--restore-latest needs a journal: name its folder with -o journal=DIR");
    }
    for (const std::string& name : options.hold_for) {
        if (const Result<void> known = name == kHoldForAll ? Result<void>() : require_peer(*config, name); !known) {
            return usage_error("--hold-for: " + known.error().message);
        }
    }
    return start_session(common, *std::move(config), CtlSocket::only_if_named);
}

Publication::Publication(std::span<Session> sessions, const PublicationOptions& options, int descriptor,
                         Deadline deadline)
    : sessions_(sessions), options_(&options), descriptor_(descriptor), deadline_(deadline) {}

Result<Publication> Publication::open(Session& session, const PublicationOptions& options, bool json) {
    const TopicNeeds topic{.name = options.topic};
    return open({&session, 1}, options, json, {&topic, options.opens_topics_later ? 0U : 1U},
                Deadline(options.timeout));
}

Result<Publication> Publication::open(std::span<Session> sessions, const PublicationOptions& options, bool json,
                                      std::span<const TopicNeeds> topics, Deadline deadline) {
    Session& session = sessions.front();
    PublishOptions settings{.history_bytes = options.history,
                            .hold_for = options.hold_for,
                            .hold_limit = std::chrono::nanoseconds(options.hold_limit.ns()),
                            .keys_max = options.keys_max,
                            .keyed_message_max = static_cast<std::uint32_t>(options.keyed_message_max),
                            .deliver = options.deliver,
                            .timestamps = options.timestamps,
                            .restore_latest = options.restore_latest};
    settings.hold_for_all = std::erase(settings.hold_for, kHoldForAll) != 0;
    const Result<int> descriptor = session.engine.descriptor();
    if (!descriptor) {
        return descriptor.error();
    }
    PublishedTopic::Settings watching{.hold_for = options.hold_for,
                                      .hold_limit = options.hold_limit,
                                      .may_leave_out = session.config.journal_when_full == Config::WhenFull::gap &&
                                                       options.deliver == Deliver::at_once,
                                      .json = json,
                                      .is_one_of_several = topics.size() != 1};
    Publication publication(sessions, options, *descriptor, deadline);
    publication.settings_ = std::move(settings);
    publication.watching_ = std::move(watching);
    for (const TopicNeeds& topic : topics) {
        if (const Result<void> added = publication.add(topic); !added) {
            return added.error();
        }
    }
    publication.met_at_ = Clock::now();  // opening a journal may have taken long, and nobody was met meanwhile
    return publication;
}

Result<void> Publication::add(const TopicNeeds& topic) {
    const Config& config = sessions_.front().config;
    watching_.submits =
        options_->submit && (!submits_only_listed(config, *options_) || is_replicated(config, topic.name));
    const PublishOptions own = enlarged_for(topic, settings_);
    Engine& node = sessions_[std::min(topics_.size() / kTopicsPerNode, sessions_.size() - 1)].engine;
    const Result<Publisher> publisher =
        node.publish(topic.name, watching_.submits ? for_submitting(own, options_->expire_after) : own);
    if (!publisher) {
        return publisher.error();
    }
    places_.emplace(publisher->name(), topics_.size());
    topics_.emplace_back(*publisher, watching_);
    return {};
}

Result<std::size_t> Publication::find_or_open(const std::string& name) {
    if (const auto found = places_.find(name); found != places_.end()) {
        return found->second;
    }
    const std::size_t readers = subscribers_up();
    Result<void> well = add({.name = name});
    if (well && (topics_.size() == 1 || topics_.back().submits())) {
        met_at_ = Clock::now();
        well = topics_.back().submits() ? await_leader(topics_.back()) : await_subscribers();
    } else {
        // Those who read the other topics are likely to want this one, and hold it only once they have joined.
        const Clock::time_point until = Clock::now() + kMeetingTime;
        while (well && topics_.back().joined() < readers && Clock::now() < until) {
            well = turn(kNapMax);
        }
    }
    return well ? Result(topics_.size() - 1) : well.error();
}

Result<void> Publication::turn(std::chrono::nanoseconds length, pollfd other) {
    if (length.count() > 0) {
        for (std::size_t i = 0; i < topics_.size(); i += kTopicsPerNode) {
            topics_[i].publisher().transmit();
        }
        constexpr std::chrono::nanoseconds kShortNap = std::chrono::milliseconds(1);  // only the first node ends a nap
        nap(descriptor_, other, sessions_.size() > 1 ? std::min(length, kShortNap) : length);
    }
    for (Session& session : sessions_) {
        session.engine.poll(*this);
    }
    sent_since_turn_ = 0;
    if (stop_requested()) {
        std::uint64_t messages = 0;
        for (const PublishedTopic& topic : topics_) {
            messages += topic.messages();
        }
        return interrupted_error(fmt::format("after {} messages", messages));
    }
    if (!denied_.empty() && options_->expire_after != Duration()) {
        return system_error(
            fmt::format("the replicas of '{}' refuse this submitter; the line above says why", denied_));
    }
    if (!denied_.empty()) {
        return system_error(fmt::format(
            "permission denied: this node's rules, or the leader's, do not let this node publish '{}'", denied_));
    }
    return deadline_.check();
}

Result<SendStatus> Publication::send_at(Clock::time_point due, Publisher publisher, std::optional<std::uint64_t> key,
                                        std::span<const std::byte> message, std::span<const Event> ingest_events,
                                        bool retires_key) {
    // A sleep may last longer than asked, so the end of each wait is spent polling.
    constexpr std::chrono::nanoseconds kAwake = std::chrono::milliseconds(1);
    // Also one that is never early has to poll.
    constexpr unsigned kTimedSendsPerTurn = 256;
    for (;;) {
        std::chrono::nanoseconds sleep{};
        if (const Clock::time_point now = Clock::now(); now < due) {
            sleep = due - now - kAwake;
        } else if (sent_since_turn_ < kTimedSendsPerTurn) {
            const Result<SendResult> sent = key && retires_key ? publisher.retire_key(*key, message)
                                            : key              ? publisher.send_keyed(*key, message)
                                            : ingest_events.empty()
                                                ? publisher.send(message)
                                                : publisher.send_with_ingest_events(message, ingest_events);
            if (!sent) {
                return sent.error();
            }
            if (const SendStatus status = sent->status; status != SendStatus::back_pressured) {
                ++sent_since_turn_;
                return status;
            }
            sleep = kNapMax;
        }
        if (const Result<void> well = turn(sleep); !well) {
            return well.error();
        }
    }
}

Result<void> Publication::linger_for(PublishedTopic& topic) {
    const Clock::time_point until = Clock::now() + std::chrono::nanoseconds(options_->linger.ns());
    for (topic.look(); topic.is_worth_a_wait() && Clock::now() < until; topic.look()) {
        if (Result<void> well = turn(kNapMax); !well) {
            return well;
        }
    }
    topic.give_up_on_slow_readers();
    return {};
}

Result<void> Publication::skip(std::size_t place, std::uint64_t count) {
    PublishedTopic& topic = topics_[place];
    if (topic.submits() || topic.publisher().status().is_journaled) {
        return {};
    }
    for (Result<void> well = linger_for(topic);; well = turn(kNapMax)) {
        const Result<SendResult> skipped = well ? topic.publisher().skip(count) : well.error();
        if (!skipped) {
            return skipped.error();
        }
        if (skipped->accepted()) {
            topic.on_skipped(count);
            return linger_for(topic);
        }
        if (skipped->status != SendStatus::back_pressured) {
            return system_error(
                fmt::format("a gap in '{}' was refused: {}", topic.publisher().name(), to_string(skipped->status)));
        }
    }
}

void Publication::on_event(const Event& event) {
    using Kind = Event::Kind;
    if (event.kind == Kind::peer_up || (event.kind == Kind::subscriber_joined && topics_.size() > 1)) {
        met_at_ = Clock::now();
    }
    if (!places_.contains(event.topic())) {
        return;  // the node may also be a replica
    }
    PublishedTopic& topic = topics_[places_.at(event.topic())];
    if (topic.submits()) {
        if (event.kind == Kind::publication_denied) {
            denied_ = event.topic();
        } else if (event.kind == Kind::submissions_uncertain || event.kind == Kind::submissions_dropped) {
            topic.tell_of_report(event);
            if (++submission_reports_ <= kSubmissionReportsNamed) {
                not_submitted_ += fmt::format(
                    "{}messages {} to {} {} '{}'", not_submitted_.empty() ? "" : "; ", event.first, event.last,
                    event.kind == Kind::submissions_dropped ? "have expired, and are not in" : "may be missing from",
                    event.topic());
            }
        } else if (event.kind == Kind::leader_down || event.kind == Kind::leader_up) {
            topic.tell_of_leader(event);
        }
    } else if (event.kind == Kind::journal_full || event.kind == Kind::journal_gap ||
               event.kind == Kind::journal_failed) {
        topic.on_journal_event(event);
    } else if (event.kind == Kind::subscriber_denied || event.kind == Kind::publication_denied) {
        topic.tell_of_denial(event);
    } else if (!is_stopping_ && (event.kind == Kind::subscriber_joined || event.kind == Kind::subscriber_left ||
                                 event.kind == Kind::hold_expired)) {
        topic.on_subscriber_event(event);
    }
}

// — the beginning —

Result<void> Publication::await_leader(PublishedTopic& topic) {
    constexpr std::chrono::seconds kHintAfter(3);
    for (Clock::time_point hint_at = Clock::now() + kHintAfter; topic.publisher().submitter_status().first == 0;) {
        if (const Result<void> well = turn(kNapMax); !well) {
            return system_error(fmt::format("{}: no leader of '{}' has taken this submitter on", well.error().message,
                                            topic.publisher().name()));
        }
        if (Clock::now() > hint_at) {
            hint_at = Clock::time_point::max();
            topic.tell_of_no_leader();
        }
    }
    topic.count_from_now();
    return {};
}

Result<void> Publication::await_meeting() {
    const Clock::time_point latest = Clock::now() + kMeetingTimeMax + kMeetingTimePerTopic * std::ssize(topics_);
    while (Clock::now() < std::min(met_at_ + kMeetingTime, latest)) {
        if (Result<void> well = turn(kNapMax); !well) {
            return well;
        }
    }
    return {};
}

std::size_t Publication::subscribers_up() const {
    std::set<std::string_view> up;
    for (const PublishedTopic& topic : topics_) {
        for (const SubscriberStatus& status : topic.publisher().subscribers()) {
            if (status.up && !topic.submits()) {
                up.insert(status.peer.name());
            }
        }
    }
    return up.size();
}

Result<void> Publication::await_subscribers() {
    for (PublishedTopic& topic : topics_) {
        if (Result<void> led = topic.submits() ? await_leader(topic) : Result<void>(); !led) {
            return led;
        }
    }
    if (std::ranges::all_of(topics_, &PublishedTopic::submits)) {
        return {};
    }
    for (std::size_t there = subscribers_up(); there < options_->wait_for; there = subscribers_up()) {
        if (const Result<void> well = turn(kNapMax); !well) {
            return system_error(fmt::format("{}: {} of the {} subscribers of --wait-for are there",
                                            well.error().message, there, options_->wait_for));
        }
    }
    // Who has joined one topic may be about to join the others.
    return options_->wait_for == 0 || topics_.size() > 1 ? await_meeting() : Result<void>();
}

// — the end —

/// What to say of a subscriber for which a topic holds, should it get no further. Empty if all have everything.
std::string Publication::debt() const {
    bool has_messages = false;
    for (const PublishedTopic& topic : topics_) {
        if (std::string debt = topic.debt(); !debt.empty()) {
            return debt;
        }
        has_messages = has_messages || (!topic.submits() && topic.publisher().status().sent != 0);
    }
    for (const std::string& name : options_->hold_for) {
        if (has_messages && name != kHoldForAll &&
            std::ranges::none_of(topics_, [&](const PublishedTopic& topic) { return topic.knows(name); })) {
            return fmt::format("'{}' has not subscribed to '{}' within --hold-limit {} of the end", name,
                               options_->topic, format_duration(options_->hold_limit));
        }
    }
    return {};
}

Result<void> Publication::await_readers() {
    const Clock::time_point ended_at = Clock::now();
    Clock::time_point moved_at = ended_at;
    for (std::chrono::nanoseconds sleep{};;) {
        // The time is read before the poll, so that a pause of this process is not taken for a subscriber's.
        const Clock::time_point now = Clock::now();
        if (Result<void> well = turn(std::exchange(sleep, kNapMax)); !well) {
            return well;
        }
        for (PublishedTopic& topic : topics_) {
            moved_at = !topic.submits() && topic.look() ? Clock::now() : moved_at;
        }
        const std::string owed = debt();
        const bool has_given_up = (now - moved_at).count() > options_->hold_limit.ns();
        const bool lingers = (now - ended_at).count() < options_->linger.ns() &&
                             std::ranges::any_of(topics_, &PublishedTopic::is_being_read);
        if (!lingers && (owed.empty() || has_given_up)) {
            const auto failed = std::ranges::find_if(topics_, [](const auto& it) { return !it.failure().empty(); });
            const std::string& failure = failed != topics_.end() ? failed->failure() : owed;
            return failure.empty() ? Result<void>() : system_error(failure);
        }
    }
}

Result<void> Publication::finish() {
    // Without a limit of its own: to give up on a full disk would lose what only this process has.
    while (std::ranges::any_of(topics_, &PublishedTopic::awaits_sync) ||
           std::ranges::any_of(topics_, &PublishedTopic::awaits_commit)) {
        if (Result<void> well = turn(kNapMax); !well) {
            return well;
        }
    }
    return await_readers();
}

Result<void> Publication::stop(const Result<void>& outcome) {
    is_stopping_ = true;
    for (Session& session : sessions_) {
        // A submitter that has given up does not wait for its commits again.
        session.engine.stop(*this, options_->submit && !outcome ? std::chrono::seconds(1) : linger_of(session.config));
    }
    std::string failures = not_submitted_;
    if (submission_reports_ > kSubmissionReportsNamed) {
        failures += fmt::format("; the lines above have all {} such ranges", submission_reports_);
    }
    for (PublishedTopic& topic : topics_) {
        topic.tell_left_out();
        if (const std::string failure = topic.journal_failure(); !failure.empty()) {
            failures += (failures.empty() ? "" : "; ") + failure;
        }
    }
    return failures.empty() ? outcome : system_error(outcome ? failures : outcome.error().message + "; " + failures);
}

}  // namespace bowline::tools
