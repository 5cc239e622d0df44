#include "tools/traffic/sub_range.hpp"

#include <algorithm>
#include <cstddef>
#include <set>

#include <fmt/format.h>

#include "bowline/topic_list.hpp"
#include "tools/cli/errors.hpp"
#include "tools/process/stop_flag.hpp"
#include "tools/session/nap.hpp"
#include "tools/session/session.hpp"
#include "tools/support/text.hpp"
#include "tools/traffic/ingest_tally.hpp"

namespace bowline::tools {

namespace {

/// For nodes that are already running to be found, and at most for those that are configured to come up.
constexpr std::chrono::milliseconds kRangeMeetingTime(250);
constexpr std::chrono::seconds kRangePeersTime(3);

}  // namespace

SubRange::Log& SubRange::log_of(std::string_view publisher, std::string_view topic) {
    key_.assign(publisher).append(" ").append(topic);
    const auto [at, is_new] = logs_.try_emplace(key_);
    if (is_new) {
        const std::uint64_t number = options_.until.number;
        at->second = {.publisher = std::string(publisher),
                      .topic = std::string(topic),
                      .last = number != 0   ? number
                              : knows_ends_ ? 0
                                            : UINT64_MAX};
    }
    return at->second;
}

template <typename Handler, typename IsDone>
Result<void> SubRange::poll_until(Handler& handler, std::chrono::nanoseconds longest, IsDone is_done) {
    const Result<int> descriptor = engine_.descriptor();
    if (!descriptor) {
        return descriptor.error();
    }
    for (const Clock::time_point end = Clock::now() + longest;;) {
        const std::size_t items = engine_.poll(handler);
        if (is_done() || Clock::now() >= end) {
            return {};
        }
        if (Result<void> well = stop_requested() ? interrupted_error("while asking the publishers") : deadline_.check();
            !well) {
            return well;
        }
        if (items == 0) {
            nap(*descriptor, kNoDescriptor, end - Clock::now());
        }
    }
}

Result<void> SubRange::request_list() {
    requested_at_ = Clock::now();
    return request_topic_list(engine_, options_.patterns.size() == 1 ? options_.patterns.front() : ">");
}

Result<void> SubRange::await_list() {
    IgnoringHandler ignore;
    Result<void> well = request_list();
    well = well ? poll_until(ignore, kRangeMeetingTime, [] { return false; }) : well;
    const auto are_all_up = [this] { return !engine_.peers().empty() && !lists_node_down(engine_); };
    const auto patience =
        std::min<std::chrono::nanoseconds>(kRangePeersTime, std::chrono::nanoseconds(options_.wait.ns()));
    well = well ? poll_until(ignore, patience, are_all_up) : well;
    const auto is_complete = [this] { return is_topic_list_complete(engine_); };
    return well ? poll_until(ignore, std::chrono::nanoseconds(options_.wait.ns()), is_complete) : well;
}

Result<void> SubRange::take_list() {
    const Result<std::vector<ListedNode>> nodes = topic_list(engine_);
    if (!nodes) {
        return nodes.error();
    }
    std::set<const Log*> listed;
    for (const ListedNode& node : *nodes) {
        if (node.state != ListedNode::State::answered && node.state != ListedNode::State::down) {
            return system_error(fmt::format(
                "--last and --until need the list of topics of '{}', which has given none; `bowline topics` says why",
                node.name));
        }
        for (const ListedTopic& topic : node.topics) {
            if (std::ranges::any_of(options_.patterns,
                                    [&](const std::string& it) { return topic_matches(it, topic.name); })) {
                // The messages of a replicated topic name this node as their publisher.
                Log& log = log_of(topic.role == ListedTopic::Role::publisher ? node.name : own_name_, topic.name);
                log.absent_since = log.epoch == 0 ? Clock::now() : log.absent_since;
                if (listed.insert(&log).second || topic.sent > log.sent) {
                    log.epoch = topic.epoch;
                    log.oldest = topic.oldest;
                    log.sent = topic.sent;
                    log.is_journaled = topic.journal != ListedTopic::Journal::none;
                }
            }
        }
    }
    const Until& until = options_.until;
    knows_ends_ = until.is_now || (until.time && *until.time <= std::chrono::system_clock::now());
    for (auto& [key, log] : logs_) {
        if (knows_ends_) {
            log.last = listed.contains(&log) ? std::min(log.last, log.sent) : log.last;
            log.is_passed = log.is_passed || !listed.contains(&log) || (log.last == 0 && !log.awaits_values);
        }
    }
    return {};
}

Result<void> SubRange::find_time_in_journals() {
    struct Finder {
        void on_message(const Message&) {}
        void on_event(const Event& event) {
            const auto found = event.kind == Event::Kind::topic_started
                                   ? sought.find(std::string(event.peer.name()).append(" ").append(event.topic()))
                                   : sought.end();
            if (found != sought.end()) {
                found->second->last = std::min(found->second->last, event.first - 1);
                sought.erase(found);
            }
        }
        std::map<std::string, Log*> sought;
    } finder;
    std::set<std::string> topics;
    for (auto& [key, log] : logs_) {
        if (log.is_journaled) {
            finder.sought.emplace(key, &log);
            topics.insert(log.topic);
        }
    }
    std::vector<Subscription> subscriptions;
    for (const std::string& topic : topics) {
        const Result<Subscription> made = engine_.subscribe(topic, {.from = From::time, .since = *options_.until.time});
        if (!made) {
            return made.error();
        }
        subscriptions.push_back(*made);
    }
    Result<void> well =
        poll_until(finder, std::chrono::nanoseconds(options_.wait.ns()), [&finder] { return finder.sought.empty(); });
    for (Subscription& subscription : subscriptions) {
        well = well ? subscription.cancel() : well;
    }
    if (well && !finder.sought.empty()) {
        return system_error(fmt::format("the publisher of '{}' has not found the time of --until within --wait {}",
                                        finder.sought.begin()->second->topic, format_duration(options_.wait)));
    }
    return well;
}

Result<void> SubRange::check_start(const Beginning& beginning) const {
    const auto longest = std::ranges::max_element(logs_, {}, [](const auto& entry) { return entry.second.sent; });
    if (!knows_ends_ || longest == logs_.end() || !beginning.options.positions.empty() ||
        beginning.number <= longest->second.sent + 1) {
        return {};
    }
    const Log& log = longest->second;
    return system_error(
        fmt::format("--from {}: '{}' from '{}' ends with message {}; without --until, `sub` waits for more",
                    beginning.number, log.topic, log.publisher, log.sent));
}

Result<void> SubRange::prepare(Beginning& beginning) {
    if (options_.last == 0 && !options_.until.is_given()) {
        return {};
    }
    const Clock::time_point start = Clock::now();
    Result<void> well = await_list();
    well = well ? take_list() : well;
    well = well ? check_start(beginning) : well;
    requested_at_.reset();
    well = well && knows_ends_ && options_.until.time ? find_time_in_journals() : well;
    if (well && knows_ends_ && logs_.empty()) {
        return system_error(
            fmt::format("no running publisher has a topic that matches '{}'; `bowline topics` lists the topics, and "
                        "`bowline journal cat` reads stored ones",
                        joined(options_.patterns, "' or '")));
    }
    if (options_.is_wait_given) {
        without_topic_since_ = logs_.empty() ? start : Clock::now();
    }
    std::vector<TopicPosition> positions;
    for (const auto& [key, log] : logs_) {
        const std::uint64_t end = std::min(log.last, log.sent) + 1;
        positions.push_back(
            {log.publisher, log.topic, log.epoch, std::max(log.oldest, end - std::min(end - 1, options_.last))});
    }
    if (options_.last != 0) {
        beginning.options.positions = positions;
    }
    return well;
}

bool SubRange::is_before_end(const Message& message) {
    if (message.topic().empty()) {
        return false;
    }
    Log& log = log_of(message.peer().name(), message.topic());
    const bool is_in_order = !options_.initial_values || !message.is_initial_value();
    if (const auto sent = message.send_time(); sent && options_.until.time && *sent >= *options_.until.time) {
        log.last = std::min(log.last, message.number() - 1);
    }
    log.is_passed = log.is_passed || (is_in_order && message.number() >= log.last);
    return message.number() <= log.last;
}

void SubRange::on_started(const Event& event) {
    Log& log = log_of(event.peer.name(), event.topic());
    if (knows_ends_ && options_.until.number == 0 && log.epoch != event.last && !log.is_journaled) {
        log.last = 0;  // its publisher has restarted since
    }
    log.epoch = event.last;
    log.first = event.first;
    log.absent_since.reset();
    log.awaits_values = options_.initial_values;
    log.is_passed = event.first > log.last;
}

std::optional<Event> SubRange::clip(Event event) {
    using Kind = Event::Kind;
    if (event.kind == Kind::topic_started) {
        without_topic_since_.reset();
    }
    if (!options_.until.is_given()) {
        return event;
    }
    const bool is_range = event.kind == Kind::topic_gap || event.kind == Kind::topic_deferred ||
                          (event.kind == Kind::topic_incomplete && event.last != 0);
    if (event.kind == Kind::topic_started) {
        on_started(event);
    } else if (event.kind == Kind::peer_down || event.kind == Kind::peer_up) {
        for (auto& [key, log] : logs_) {
            if (log.publisher == event.peer.name()) {
                log.absent_since = event.kind == Kind::peer_down ? std::optional(Clock::now()) : std::nullopt;
            }
        }
    } else if (event.kind == Kind::initial_values_complete) {
        log_of(event.peer.name(), event.topic()).awaits_values = false;
    } else if (is_range || event.kind == Kind::topic_ended || event.kind == Kind::topic_incomplete) {
        Log& log = log_of(event.peer.name(), event.topic());
        log.is_passed = log.is_passed || event.last >= log.last || event.kind == Kind::topic_ended ||
                        event.kind == Kind::topic_incomplete;
        if (is_range) {
            event.last = std::min(event.last, log.last);
            return event.first <= event.last ? std::optional(event) : std::nullopt;
        }
    } else if (is_about_feed(event) && log_of(event.peer.name(), event.topic()).is_passed) {
        return std::nullopt;
    }
    return event;
}

Result<void> SubRange::look(const TopicFeed& feed) {
    constexpr std::chrono::milliseconds kBetweenLooks(10);
    if (without_topic_since_ && (Clock::now() - *without_topic_since_).count() > options_.wait.ns()) {
        return system_error(
            fmt::format("no publisher of '{}' has appeared within --wait {}; `bowline topics` lists the topics",
                        joined(options_.patterns, "' or '"), format_duration(options_.wait)));
    }
    if (!options_.until.is_given() || Clock::now() < next_look_) {
        return {};
    }
    next_look_ = Clock::now() + kBetweenLooks;
    const auto has_waited = [this](Clock::time_point since) {
        return (Clock::now() - since).count() > options_.wait.ns();
    };
    if (!knows_ends_ && options_.until.time) {
        if (!requested_at_) {
            return *options_.until.time <= std::chrono::system_clock::now() ? request_list() : Result<void>();
        }
        return is_topic_list_complete(engine_) || has_waited(*requested_at_) ? take_list() : Result<void>();
    }
    // A position also passes the messages that --key or conflation leaves out.
    for (const TopicPosition& position : feed.polled_positions()) {
        if (const auto found = logs_.find(position.publisher + ' ' + position.topic); found != logs_.end()) {
            Log& log = found->second;
            log.is_passed = log.is_passed || (position.epoch == log.epoch && position.next > log.last);
        }
    }
    for (const auto& [key, log] : logs_) {
        if ((!log.is_passed || log.awaits_values) && log.absent_since && has_waited(*log.absent_since)) {
            return system_error(
                fmt::format("'{}' from '{}' has been out of reach for --wait {}, before the end that --until sets",
                            log.topic, log.publisher, format_duration(options_.wait)));
        }
    }
    return {};
}

bool SubRange::is_reached() const {
    const auto is_over = [](const auto& entry) { return entry.second.is_passed && !entry.second.awaits_values; };
    return (knows_ends_ || (options_.until.number != 0 && !logs_.empty())) && std::ranges::all_of(logs_, is_over);
}

std::vector<TopicPosition> SubRange::clamp(std::vector<TopicPosition> positions) const {
    for (TopicPosition& position : positions) {
        if (const auto found = logs_.find(position.publisher + ' ' + position.topic);
            found != logs_.end() && position.next > found->second.last) {
            position.next = std::min(position.next, std::max(found->second.last + 1, found->second.first));
        }
    }
    return positions;
}

}  // namespace bowline::tools
