#include "tools/traffic/topic_feed.hpp"

#include <algorithm>
#include <iterator>
#include <optional>

#include <fmt/format.h>

#include "bowline/topic_list.hpp"
#include "tools/cli/errors.hpp"
#include "tools/process/stop_flag.hpp"
#include "tools/session/nap.hpp"
#include "tools/session/peer_watch.hpp"
#include "tools/session/session.hpp"
#include "tools/support/text.hpp"
#include "tools/traffic/ingest_tally.hpp"

namespace bowline::tools {

namespace {

/// A publisher's last messages may be handed out after the news that it is down.
constexpr std::chrono::milliseconds kSubQuietTime(100);
constexpr unsigned kSubQuietPolls = 4;

}  // namespace

TopicFeed::TopicFeed(Engine& engine, const SubOptions& options, Beginning beginning)
    : engine_(engine),
      options_(options),
      beginning_(std::move(beginning)),
      deadline_(options.timeout),
      report_(options.common.json) {
    for (const TopicPosition& position : beginning_.options.positions) {
        logs_[{position.publisher, position.topic}] = {.epoch = position.epoch};
    }
}

Result<void> TopicFeed::subscribe() {
    for (const std::string& pattern : options_.patterns) {
        const Result<Subscription> subscription = engine_.subscribe(pattern, beginning_.options);
        if (!subscription) {
            // The engine's advice for this case is meant for programs.
            const bool overlaps = subscription.error().message.contains("cannot share a topic");
            return overlaps ? usage_error(fmt::format("pattern '{}' overlaps an earlier one: with --key, --key-file or "
                                                      "--conflate-after, no two patterns may match the same topic",
                                                      pattern))
                            : subscription.error();
        }
        subscriptions_.push_back(*subscription);
        if (Result<void> asked =
                options_.includes_closed ? subscriptions_.back().include_closed_topics() : Result<void>();
            !asked) {
            return asked;
        }
        if (const SubscribeOptions& it = beginning_.options;
            it.initial_values || it.when_behind == Behind::latest || it.conflate_after.count() != 0) {
            static_cast<void>(
                subscriptions_.back().report_initial_values());  // it fails only if the engine has stopped
        }
    }
    const Result<int> descriptor = engine_.descriptor();
    descriptor_ = descriptor ? *descriptor : -1;
    return descriptor ? Result<void>() : descriptor.error();
}

void TopicFeed::leave() {
    for (Subscription& subscription : subscriptions_) {
        static_cast<void>(subscription.cancel());  // it fails only if the engine has stopped
    }
}

Result<void> TopicFeed::hold_until_stored() {
    Result<void> well;
    for (Subscription& subscription : subscriptions_) {
        well = well ? subscription.hold_until_stored() : well;
    }
    return well;
}

Result<void> TopicFeed::mark_stored(const std::vector<TopicPosition>& positions) {
    Result<void> well;
    for (Subscription& subscription : subscriptions_) {
        well = well ? subscription.mark_stored(positions) : well;
    }
    return well;
}

std::vector<TopicPosition> TopicFeed::positions() const {
    std::vector<TopicPosition> reached = polled_positions();
    if (beginning_.number != 0) {
        std::erase_if(reached, [this](const TopicPosition& position) {
            const auto log = logs_.find({position.publisher, position.topic});
            return log == logs_.end() || position.next < log->second.floor;
        });
    }
    return reached;
}

std::vector<TopicPosition> TopicFeed::polled_positions() const {
    if (subscriptions_.size() == 1) {
        return subscriptions_.front().positions();
    }
    std::map<std::pair<std::string, std::string>, TopicPosition> found;
    for (const Subscription& subscription : subscriptions_) {
        for (const TopicPosition& position : subscription.positions()) {
            found.try_emplace({position.publisher, position.topic}, position);
        }
    }
    std::vector<TopicPosition> all;
    std::ranges::transform(found, std::back_inserter(all), [](auto& entry) { return std::move(entry.second); });
    return all;
}

/// The engine begins at a number only within a known epoch. So `--from NUMBER` reads from the oldest, and skips.
std::uint64_t TopicFeed::floor_of(Peer publisher, std::string_view topic) const {
    const auto log =
        beginning_.number != 0 ? logs_.find({std::string(publisher.name()), std::string(topic)}) : logs_.end();
    return log != logs_.end() ? log->second.floor : 0;
}

/// Whether the message that follows the event is one of those.
bool TopicFeed::is_skipping(const Event& event) const {
    const auto log = logs_.find({std::string(event.peer.name()), std::string(event.topic())});
    return log != logs_.end() && log->second.next < log->second.floor;
}

bool TopicFeed::take(const Message& message) {
    if (message.topic().empty()) {
        return false;
    }
    deferred_.on_message(message);
    if (!denials_.empty()) {
        lift_denials(message.peer(), message.topic());
    }
    if (options_.initial_values && message.is_initial_value()) {
        ++totals_.initial_values;
    } else if (message.number() < floor_of(message.peer(), message.topic())) {
        logs_.at({std::string(message.peer().name()), std::string(message.topic())}).next = message.number() + 1;
        return false;
    }
    totals_.bytes += message.bytes().size();
    if (++totals_.messages == options_.count) {
        engine_.break_poll();
    }
    return true;
}

void TopicFeed::on_event(const Event& event) {
    using Kind = Event::Kind;
    if (const std::optional<Event> lost = deferred_.on_event(event)) {
        on_range(*lost);
    }
    if (event.kind == Kind::topic_started) {
        on_started(event);
    } else if (event.kind == Kind::topic_gap || event.kind == Kind::topic_deferred) {
        on_range(event);
    } else if (event.kind == Kind::topic_rewound) {
        report_.rewound(event);
    } else if (event.kind == Kind::topic_ended) {
        if (!deferred_.has(event.peer, event.topic())) {
            sources_[event.peer].open_topics.erase(std::string(event.topic()));
        }
        report_.ended(event);
    } else if (event.kind == Kind::topic_incomplete) {
        sources_[event.peer].open_topics.erase(std::string(event.topic()));
        sources_[event.peer].publishes = true;
        event.last != 0 ? on_range(event) : report_.incomplete(event);
        if (event.last == 0 && options_.includes_closed) {  // it follows each restart of a publisher without a journal
            unnumbered_losses_[event.kind] = describe(event);
        }
    } else if (event.kind == Kind::leader_down || event.kind == Kind::leader_up) {
        event.kind == Kind::leader_down ? void(leaderless_.emplace(event.topic(), Clock::now()))
                                        : void(leaderless_.erase(std::string(event.topic())));
        report_.leader(event);
    } else if (event.kind == Kind::leadership_gained || event.kind == Kind::leadership_lost) {
        report_.leadership(event);
    } else if (event.kind == Kind::initial_values_complete) {
        report_.values_complete(event);
    } else if (is_about_feed(event)) {
        if (!is_skipping(event)) {
            const bool is_in_log = event.kind == Kind::ingest_gap || event.kind == Kind::ingest_restarted;
            report_.ingest_notice(event, is_in_log && event.peer.name() == own_name_);
        }
    } else if (event.kind == Kind::ingest_failed) {
        report_.ingest_failed(event);
        unnumbered_losses_[event.kind] = describe_ingest_failure(event);
    } else if (event.kind == Kind::topic_refused) {
        report_.refused(event);
        refusals_[{std::string(event.peer.name()), std::string(event.topic())}] = describe(event);
        is_done_ = is_done_ || event.last != 0;
    } else if (event.kind == Kind::subscription_denied || event.kind == Kind::publisher_denied) {
        report_.denied(event);
        // To ignore a publisher that has never been read is no failure.
        if (event.kind == Kind::subscription_denied || event.first != 0) {
            denials_.insert({event.first != 0 ? std::string(event.peer.name()) : "", std::string(event.topic())});
        }
    } else if (event.kind == Kind::peer_up || event.kind == Kind::peer_down) {
        Source& source = sources_[event.peer];
        source.down = event.down;
        source.since = Clock::now();
        const auto is_its = [&](const TopicPosition& it) { return it.publisher == event.peer.name(); };
        if (options_.includes_closed && !source.publishes &&
            std::ranges::any_of(beginning_.options.positions, is_its)) {
            source.listing = Source::Listing::due;  // it may have nothing new, and then starts no topic
        }
        if (source.publishes && event.kind == Kind::peer_down) {
            report_.publisher_down(event);
            source.listing = Source::Listing::needless;  // its next process may go on with those topics
        }
    }
}

/// A denial names the replica that was refused, but the messages of a replicated topic name this node.
void TopicFeed::lift_denials(Peer publisher, std::string_view topic) {
    const bool is_replicated = publisher.name() == own_name_;
    std::erase_if(denials_, [&](const auto& denial) {
        return (denial.first.empty() || denial.first == publisher.name() || is_replicated) &&
               topic_matches(denial.second, topic);
    });
}

void TopicFeed::on_range(const Event& event) {
    if (const auto log = logs_.find({std::string(event.peer.name()), std::string(event.topic())});
        log != logs_.end() && event.kind == Event::Kind::topic_gap) {
        log->second.next = event.last + 1;
    }
    const std::uint64_t first = std::max(event.first, floor_of(event.peer, event.topic()));
    if (first <= event.last && event.kind != Event::Kind::topic_deferred) {
        report_.gap(event, first, event.last);
    } else if (first <= event.last) {
        report_.deferred(event, first);
    }
}

void TopicFeed::prune_logs() {
    auto before = std::exchange(logs_, {});
    for (const TopicPosition& position : polled_positions()) {
        logs_.insert(before.extract({position.publisher, position.topic}));
    }
    prune_at_ = std::max(prune_at_, 2 * logs_.size());
}

void TopicFeed::on_started(const Event& event) {
    if (logs_.size() >= prune_at_) {
        prune_logs();
    }
    std::erase_if(refusals_, [&](const auto& it) {
        return it.first.second == event.topic() &&
               (it.first.first == event.peer.name() || event.peer.name() == own_name_);
    });
    sources_[event.peer].publishes = true;
    sources_[event.peer].open_topics.emplace(event.topic());
    if (Source& source = sources_[event.peer]; source.listing != Source::Listing::needless &&
                                               event.peer.name() != own_name_ &&
                                               (options_.includes_closed || !beginning_.options.positions.empty())) {
        source.listing = Source::Listing::due;
    }
    lift_denials(event.peer, event.topic());
    if (const auto found = leaderless_.find(std::string(event.topic())); found != leaderless_.end()) {
        found->second = Clock::now();  // --wait counts from when a replica has appeared
    }
    const auto [at, is_new] = logs_.try_emplace({std::string(event.peer.name()), std::string(event.topic())},
                                                Log{.epoch = event.last, .floor = beginning_.number});
    // A journal goes on in another epoch with the numbers that it had.
    const bool replaces = at->second.epoch != event.last && event.first == 1;
    at->second = {.epoch = event.last, .floor = replaces ? 0 : at->second.floor, .next = event.first};
    const std::uint64_t floor = std::max<std::uint64_t>(at->second.floor, beginning_.is_resumed ? 1 : 0);
    const bool is_too_late = is_new && floor != 0 && event.first > floor;
    report_.started(event, is_too_late ? floor : std::max(floor, event.first), replaces);
    if (is_too_late) {
        report_.gap(event, floor, event.first - 1);
    }
}

Result<void> TopicFeed::check_for_a_stop() {
    if (!stop_requested()) {
        return deadline_.check();
    }
    is_done_ = true;
    return options_.count == 0 && !options_.until_end
               ? Result<void>()
               : interrupted_error(fmt::format("after {} messages", totals_.messages));
}

bool TopicFeed::accounts_for_count() const {
    return totals_.messages + report_.missed() + totals_.conflated >= options_.count;
}

void TopicFeed::note_what_is_left_out() {
    if (!options_.leaves_out()) {
        return;
    }
    const std::uint64_t before = std::exchange(totals_.filtered, 0) + std::exchange(totals_.conflated, 0);
    for (const Subscription& subscription : subscriptions_) {
        const SubscriptionStatus status = subscription.status();
        totals_.filtered += status.filtered;
        totals_.conflated += status.conflated;
    }
    // A poll that has only passed over messages is no sign of the end.
    empty_polls_ = totals_.filtered + totals_.conflated != before ? 0 : empty_polls_;
    if (!deferred_.empty()) {
        deferred_.on_positions(polled_positions());
    }
}

Result<int> TopicFeed::rest(pollfd other, std::chrono::nanoseconds longest) {
    note_what_is_left_out();
    const Clock::time_point now = Clock::now();
    if (empty_polls_++ == 0) {
        quiet_since_ = now;
    }
    const bool cannot_reach_count = options_.count != 0 && accounts_for_count();
    if (!is_done_ && (options_.until_end || cannot_reach_count) && empty_polls_ > kSubQuietPolls &&
        now - quiet_since_ > kSubQuietTime) {
        if (const Result<void> well = look_for_the_end(now); !well) {
            return well.error();
        }
    }
    return is_done_ ? 0 : nap(descriptor_, other, longest);
}

void TopicFeed::drop_left_topics() {
    using Listing = Source::Listing;
    const auto any_is = [this](Listing listing) {
        return std::ranges::any_of(sources_, [listing](const auto& entry) { return entry.second.listing == listing; });
    };
    if (any_is(Listing::due) && request_topic_list(engine_)) {
        for (auto& [peer, source] : sources_) {
            source.listing = source.listing == Listing::due ? Listing::requested : source.listing;
        }
    }
    const Result<std::vector<ListedNode>> nodes =
        any_is(Listing::requested) ? topic_list(engine_) : Result(std::vector<ListedNode>());
    for (auto& entry : sources_) {
        if (!nodes || entry.second.listing != Listing::requested) {
            continue;
        }
        const auto node = std::ranges::find(*nodes, entry.first.name(), &ListedNode::name);
        if (node != nodes->end() && node->state == ListedNode::State::answered) {
            entry.second.listing = Listing::done;
            entry.second.publishes = true;
            std::erase_if(entry.second.open_topics, [&](const std::string& topic) {
                return !deferred_.has(entry.first, topic) &&
                       !std::ranges::binary_search(node->topics, topic, {}, &ListedTopic::name);
            });
        }
    }
}

Result<void> TopicFeed::look_for_the_end(Clock::time_point now) {
    if (std::ranges::any_of(subscriptions_, &Subscription::awaits_closed_topics)) {
        return {};
    }
    drop_left_topics();
    Result<void> ending;
    bool has_publisher = false;
    for (const auto& [peer, source] : sources_) {
        has_publisher = has_publisher || source.publishes;
        if (source.open_topics.empty() || source.down == Event::Down::stopped) {
            continue;
        }
        const auto has_lost_leader = [&](const std::string& topic) {
            const auto found = leaderless_.find(topic);
            return found != leaderless_.end() && (now - found->second).count() > options_.wait.ns();
        };
        if (std::ranges::all_of(source.open_topics, has_lost_leader)) {
            ending = system_error(fmt::format("'{}' has had no leader for --wait {}", *source.open_topics.begin(),
                                              format_duration(options_.wait)));
            continue;
        }
        if (source.down == Event::Down::none || (now - source.since).count() <= options_.wait.ns()) {
            return {};
        }
        ending = system_error(fmt::format("publisher '{}' has been down for --wait {}, without having stopped",
                                          peer.name(), format_duration(options_.wait)));
    }
    is_done_ = has_publisher;
    if (is_done_ && ending && !accounts_for_count()) {
        return system_error(
            fmt::format("the end came after {} of the {} messages of --count", totals_.messages, options_.count));
    }
    return ending;
}

Result<void> TopicFeed::finish(const Result<void>& outcome, const std::vector<TopicPosition>& positions) {
    note_what_is_left_out();
    std::uint64_t deferred = 0;
    for (const Event& event : deferred_.outstanding()) {
        deferred += event.last + 1 - std::clamp(floor_of(event.peer, event.topic()), event.first, event.last + 1);
    }
    totals_.deferred = deferred;
    report_.summary(totals_, positions);
    report_.flush();
    std::vector<std::string> losses;
    for (const auto& [kind, text] : unnumbered_losses_) {
        losses.push_back(text);
    }
    if (!refusals_.empty()) {
        losses.push_back(refusals_.begin()->second);
    }
    if (report_.gaps() != 0) {
        losses.push_back(fmt::format("missed {} messages, in {} {}", report_.missed(), report_.gaps(),
                                     report_.gaps() == 1 ? "gap" : "gaps"));
    }
    if (report_.taken_back() != 0) {
        losses.push_back(
            fmt::format("the publisher has taken back {} messages: its journal was restored or replaced, or it crashed "
                        "and does not use `pub --deliver synced`, or an operator has forced a leader",
                        report_.taken_back()));
    }
    if (deferred != 0 && !has_count()) {
        losses.push_back(
            fmt::format("{} messages have not come; they are in the publisher's journal, for when it runs "
                        "again",
                        deferred));
    }
    if (!denials_.empty()) {
        losses.push_back(fmt::format("permission denied for '{}'{}", denials_.begin()->second,
                                     denials_.size() > 1 ? " and other topics" : ""));
    }
    std::string text;
    for (const std::string& loss : losses) {
        text.append(text.empty() ? "" : "; ").append(loss);
    }
    return !outcome || losses.empty() ? outcome : system_error(text);
}

}  // namespace bowline::tools
