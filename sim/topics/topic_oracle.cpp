#include "sim/topics/topic_oracle.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "protocol/topics/names.hpp"
#include "protocol/topics/records.hpp"
#include "sim/content.hpp"
#include "sim/ingest/ingest_oracle.hpp"
#include "sim/trace.hpp"

namespace bowline::sim {

namespace {

/// Whether no publisher can go on from a position in that log, so that a subscriber may drop it (R49).
bool is_final(const LogRecord* log) {
    return log != nullptr && !log->journal && (log->is_stopping || (log->is_closed && log->topic == nullptr));
}

bool has_given(const topics::Interest& interest, const topics::Position& position) {
    return std::ranges::any_of(interest.positions, [&](const topics::Position& given) {
        return std::tie(given.publisher, given.topic, given.epoch, given.next) ==
               std::tie(position.publisher, position.topic, position.epoch, position.next);
    });
}

/// Once the publisher's process has ended, its list is no longer known.
bool is_epoch_list_of(const LogRecord& log, std::span<const topics::JournalLink::Epoch> told) {
    const auto is_same = [](const auto& a, const auto& b) { return a.epoch == b.epoch && a.first == b.first; };
    return log.topic == nullptr || !log.journal || std::ranges::equal(told, log.topic->journal->epochs, is_same);
}

/// Whether a subscriber that stands before `next` lacks messages of that log, and must be told so (R56).
bool is_untold(const std::map<NodeId, TopicOracle::NodeRecord>& nodes, NodeId node, const LogRecord* log,
               std::uint64_t next, const TopicOracle::Reading& reading) {
    return log != nullptr && nodes.at(node).inquires && nodes.at(log->node).inquires && next <= log->shown &&
           !reading.is_incomplete && !reading.is_denied && !reading.is_refused;
}

}  // namespace

void TopicOracle::fail(NodeId node, const std::string& what) {
    if (violation_.empty()) {
        violation_ =
            fmt::format("at {}, node {}: {}", format_time(Time() + (clock_.now() - origin_)), names_[node], what);
    }
}

// — publishers —

LogId TopicOracle::on_open(NodeId node, const topics::Topic& topic) {
    logs_.push_back({.node = node,
                     .name = topic.name,
                     .born = clock_.now(),
                     .topic = &topic,
                     .epoch = topic.epoch,
                     .first = topic.writer.next_number(),
                     .id = logs_.size() + 1});
    return logs_.size();
}

void TopicOracle::on_publish(LogId id, std::uint64_t number, std::size_t size, std::optional<std::uint64_t> key,
                             bool retires_key) {
    LogRecord& log = logs_[id - 1];
    log.messages[++log.last] = {.log = id,
                                .size = size,
                                .key = key,
                                .published = clock_.now(),
                                .is_stamped = log.topic->is_stamped || retires_key,
                                .retires_key = retires_key};
    if (number != log.last) {
        fail(log.node, fmt::format("message {} of {} got the number {}", log.last, log.name, number));
    }
    if (log.journal && log.journal->has_refused) {
        fail(log.node, fmt::format("{} takes message {} after it has refused one for good", log.name, number));
    }
    on_shown(id);
}

void TopicOracle::on_shown(LogId id) {
    LogRecord& log = logs_[id - 1];
    while (log.shown + 1 < log.topic->writer.next_number()) {
        ++log.shown;
        note_newest(log, log.shown, log.messages[log.shown]);
    }
    for (const std::uint64_t key : log.retired) {
        if (!log.newest.contains(key) && log.topic->writer.has_key(key)) {
            fail(log.node, fmt::format("{} keeps the key {}, which is retired", log.name, key));
        }
    }
    if (log.journal && log.journal->delivers_synced && log.shown > log.journal->synced) {
        fail(log.node, fmt::format("{} shows message {}, which is not synced", log.name, log.shown));
    }
}

void TopicOracle::on_holders(LogId id) {
    using Hold = LogRecord::Hold;
    LogRecord& log = logs_[id - 1];
    const topics::TopicSettings& settings = log.topic->settings;
    std::map<NodeId, Hold> holds;
    for (const auto& [peer, subscriber] : log.topic->subscribers) {
        const NodeId node = node_of_peer(log.node, peer);
        log.openers.insert(node);
        if (!subscriber.holds || subscriber.has_died) {
            continue;
        }
        if (!settings.hold_for_all && std::ranges::find(settings.hold_for, names_[node]) == settings.hold_for.end()) {
            fail(log.node, fmt::format("{} holds {} and is not named", names_[node], log.name));
        }
        const auto before = log.holds.find(node);
        const std::uint64_t first = before != log.holds.end() ? std::min(before->second.first, subscriber.reading.first)
                                                              : subscriber.reading.first;
        // A publisher that has restarted with its journal takes the subscriber's next message for its progress.
        if (const Reading& read = reading(node, log.node, log.name);
            !log.journal && read.stored && read.epoch == log.epoch && subscriber.handled > *read.stored &&
            subscriber.handled >= first && !permissions_.was_ever_denied(log.node, node, log.name)) {
            fail(node, fmt::format("it has released message {} of {}, but has stored only {}",
                                   subscriber.handled.load(), log.name, *read.stored));
        }
        const bool goes_on = before != log.holds.end() && before->second.serial == subscriber.serial;
        holds[node] = goes_on ? before->second : Hold{subscriber.serial, log.shown + 1, first};
    }
    log.holds = std::move(holds);
}

// — permissions —

void TopicOracle::on_exposed(LogId id, std::uint64_t number, NodeId reader) {
    const LogRecord& log = logs_[id - 1];
    if (const auto sent = log.messages.find(number);
        sent != log.messages.end() &&
        !permissions_.has_allowed(log.node, log.node, reader, log.name, sent->second.published)) {
        fail(log.node, reader == kNoNode
                           ? fmt::format("it multicasts message {} of the restricted topic {}", number, log.name)
                           : fmt::format("{} can see message {} of {} in shared memory without permission",
                                         names_[reader], number, log.name));
    }
}

void TopicOracle::on_denied(NodeId node, NodeId publisher, const std::string& name, const Item& item) {
    Reading& read = readings_[{node, publisher, name}];
    read.is_denied = true;
    if (const LogRecord* const log = read.is_open ? log_of(publisher, name, read.epoch) : nullptr) {
        if (const std::string wrong = pass_over(node, *log, read, item.number); !wrong.empty()) {
            fail(node, fmt::format("in {} of {}, {}", name, names_[publisher], wrong));
        }
    }
    if (item.number != 0 && read.is_open && item.number != read.next) {
        fail(node, fmt::format("it is denied {} from {} on, but {} is due", name, item.number, read.next));
    }
    if (protocol::topics::fault_of_name(name) == nullptr && !permissions_.was_ever_denied(publisher, node, name) &&
        !replicated_.contains(name)) {
        fail(node, fmt::format("it is denied {} of {} although all rules allow it", name, names_[publisher]));
    }
}

/// The event has no epoch. It is about the subscriber's position, or else about a whole topic of that length.
void TopicOracle::on_incomplete(NodeId node, NodeId publisher, const std::string& name, const Item& item) {
    Reading& read = readings_[{node, publisher, name}];
    const bool is_explained = std::ranges::any_of(logs_, [&](const LogRecord& log) {
        const bool has_had_it = read.is_open && read.epoch == log.epoch && item.number < read.next;
        return log.node == publisher && log.name == name && log.is_closed && log.shown == item.second && !has_had_it;
    });
    if (item.second != 0 && !is_explained) {
        fail(node, fmt::format("{} of {} is called incomplete in {}..{}, which no closed topic explains", name,
                               names_[publisher], item.number, item.second));
    }
    read.is_incomplete = true;
}

/// A message may be on its way while the rules change. So it is enough that each end has allowed it at some time since
/// it was published. For an event, which reveals the topic's name, any time will do.
std::string TopicOracle::check_permission(NodeId node, const LogRecord& log, const Item& item) const {
    const auto sent = item.is_message() ? log.messages.find(item.number) : log.messages.end();
    const Time since = sent != log.messages.end() ? sent->second.published : Time();
    if (!permissions_.has_allowed(log.node, log.node, node, log.name, since)) {
        return fmt::format("it is handed number {}, which the publisher's rules do not allow", item.number);
    }
    if (!permissions_.has_allowed(node, log.node, node, log.name, since)) {
        return fmt::format("it is handed number {}, which its own rules do not allow", item.number);
    }
    return {};
}

// — subscribers —

void TopicOracle::on_subscribe(NodeId node, std::uint64_t id, const topics::Interest& interest) {
    subscriptions_[node].push_back({.id = id, .interest = interest, .made = clock_.now()});
    for (const std::uint64_t key : interest.keys.value_or(std::vector<std::uint64_t>())) {
        subscriptions_[node].back().keys[key] = 0;
        subscriptions_[node].back().keys_ever.insert(key);
    }
    for (const LogRecord& log : logs_) {
        if (interest.since && log.journal && !log.is_superseded) {
            subscriptions_[node].back().settled[{log.node, log.name}] = std::min(log.shown, log.journal->synced);
        }
    }
}

void TopicOracle::on_cancel(NodeId node, std::uint64_t id) {
    std::erase_if(subscriptions_[node], [id](const Subscription& subscription) { return subscription.id == id; });
    for (Subscription& subscription : subscriptions_[node]) {
        subscription.may_inherit = true;
    }
    for (auto& [whose, reading] : readings_) {
        if (std::get<0>(whose) == node) {
            reading.stored.reset();
        }
        if (std::get<0>(whose) == node && earliest_for(node, std::get<2>(whose)) == nullptr) {
            reading.is_open = reading.is_refused = false;
            reading.rewound.clear();
            reading.added_at.clear();
        }
    }
}

NodeId TopicOracle::node_named(const std::string& name) const {
    return static_cast<NodeId>(std::ranges::find(names_, name) - names_.begin());
}

/// With the check of the start that follows, this makes "once" hold across a subscriber's processes.
void TopicOracle::on_positions(NodeId node, const std::string& pattern,
                               const std::vector<topics::Position>& positions) {
    const auto expect = [&](const topics::Position& due, const Reading& read) {
        const std::uint64_t next = read.rewound.empty() ? due.next : read.rewound.back().first;
        const auto found = std::ranges::find_if(positions, [&](const topics::Position& position) {
            return position.topic == due.topic && position.publisher == due.publisher;
        });
        // Only the start of another epoch, or a position that the application has given, replaces a dropped one.
        const auto is_given_by = [&](const Subscription& each) { return has_given(each.interest, *found); };
        const LogRecord* const log = log_of(node_named(due.publisher), due.topic, due.epoch);
        if (is_final(log) && !is_untold(nodes, node, log, due.next, read) &&
            (found == positions.end() || (found->epoch != due.epoch && found->next == 1) ||
             std::ranges::any_of(subscriptions_[node], is_given_by))) {
            return;
        }
        // The position moves past the messages that were reported as incomplete, which may be those of a later epoch.
        const LogRecord* const last = found != positions.end() && read.is_incomplete
                                          ? log_of(node_named(due.publisher), due.topic, found->epoch)
                                          : nullptr;
        if (last != nullptr && last->is_closed && found->next == last->shown + 1) {
            return;
        }
        if (found == positions.end()) {
            fail(node, fmt::format("it has lost its position in {} of {}", due.topic, due.publisher));
        } else if (found->epoch != due.epoch || found->next != next) {
            fail(node, fmt::format("its position in {} of {} is {} in epoch {}, not {} in {}", due.topic, due.publisher,
                                   found->next, found->epoch, next, due.epoch));
        }
    };
    for (auto& [whose, read] : readings_) {
        const auto& [reader, publisher, name] = whose;
        if (reader == node && read.is_open && protocol::topics::matches(pattern, name)) {
            for (const topics::Position& position : positions) {
                const bool is_its = position.topic == name && position.publisher == names_[publisher] &&
                                    position.epoch == read.epoch && read.rewound.empty();
                if (const std::string wrong =
                        is_its ? pass_over(node, *log_of(publisher, name, read.epoch), read, position.next) : "";
                    !wrong.empty()) {
                    fail(node, fmt::format("in {} of {}, {}", name, names_[publisher], wrong));
                }
            }
            expect({names_[publisher], name, read.epoch, read.next}, read);
        }
    }
    // Until reading starts, the position is the one that was given. Among several subscriptions, it may be another's.
    if (const std::vector<Subscription>& all = subscriptions_[node]; all.size() == 1 && !all.front().may_inherit) {
        for (const topics::Position& given : all.front().interest.positions) {
            if (const Reading& read = reading(node, node_named(given.publisher), given.topic); !read.is_open) {
                expect(given, read);
            }
        }
    }
}

void TopicOracle::on_stored(NodeId node, const topics::Position& position) {
    Reading& read = readings_[{node, node_named(position.publisher), position.topic}];
    if (read.stored) {
        read.stored = position.next - 1;
    }
}

void TopicOracle::on_stop(NodeId node) {
    for (LogRecord& log : logs_) {
        if (log.node == node) {
            log.is_stopping = true;
            log.shown_at_stop = log.shown_at_stop.value_or(log.shown);
        }
    }
}

void TopicOracle::on_end(NodeId node) {
    subscriptions_[node].clear();
    nodes[node].freed_feeds.clear();
    std::ranges::for_each(replicated_, [node](auto& entry) { entry.second.erase(node); });
    std::erase_if(readings_, [node](const auto& entry) { return std::get<0>(entry.first) == node; });
    for (LogRecord& log : logs_) {
        log.topic = log.node == node ? nullptr : log.topic;
        log.is_end_owed = log.is_end_owed && log.node != node;
    }
}

const TopicOracle::Subscription* TopicOracle::earliest_for(NodeId node, std::string_view name) const {
    const auto found = std::ranges::find_if(subscriptions_[node], [name](const Subscription& subscription) {
        return protocol::topics::matches(subscription.interest.pattern, name);
    });
    return found != subscriptions_[node].end() ? &*found : nullptr;
}

const LogRecord* TopicOracle::log_of(NodeId node, std::string_view name, std::uint64_t epoch) const {
    const auto found = std::find_if(logs_.rbegin(), logs_.rend(), [&](const LogRecord& log) {
        return log.epoch == epoch && log.node == node && log.name == name;
    });
    return found != logs_.rend() ? &*found : nullptr;
}

/// ReplicaOracle checks the messages, so this is only about where a subscription begins.
void TopicOracle::on_replicated_item(NodeId node, const topics::Feed& feed, const Item& item) {
    const Subscription& subscription = *earliest_for(node, feed.name);
    Reading& read = readings_[{node, node, std::string(feed.name)}];
    if (item.kind == Item::Kind::started) {
        read.earliest = earliest_from_now(subscription);
        on_replicated(std::string(feed.name), node);
    }
    if (!item.is_message()) {
        return;
    }
    const bool is_keyed = item.kind == Item::Kind::keyed_message;
    const std::int64_t sent_ns =
        protocol::topics::stamp_of(item.bytes - protocol::topics::RecordWord::of(0, is_keyed).message_offset())
            .value_or(0);
    if (read.messages.empty() && sent_ns < subscription.interest.since.value_or(0) &&
        feed.opening.from() == protocol::topics::kFromTime) {
        fail(node, fmt::format("in {}, it starts at {}, which is older than it asks", feed.name, item.number));
    }
    if (read.messages.empty() && feed.opening.is_from_now() && !feed.position.wants_latest() &&
        std::cmp_less(sent_ns, time_of_day(read.earliest))) {
        fail(node, fmt::format("in {}, it starts at {}, which is older than its subscription", feed.name, item.number));
    }
    append(read.messages, {item.number, item.number});
}

void TopicOracle::on_item(NodeId node, NodeId publisher, const topics::Feed& feed, const Item& item) {
    const LogRecord* const log = log_of(publisher, feed.name, feed.epoch());
    if (log != nullptr && log->topic != nullptr) {
        on_shown(log->id);  // a neighbour may read it before the publisher's next poll
    }
    const std::string wrong =
        earliest_for(node, feed.name) == nullptr ? "no subscription matches"
        : log == nullptr                         ? "it never had that epoch"
                         : take_item(node, *log, readings_[{node, publisher, std::string(feed.name)}], feed, item);
    if (!wrong.empty()) {
        fail(node, fmt::format("in {} of {}, {}", feed.name, names_[publisher], wrong));
    }
}

std::string TopicOracle::take_item(NodeId node, const LogRecord& log, Reading& reading, const topics::Feed& feed,
                                   const Item& item) {
    std::string wrong = check_permission(node, log, item);
    if (!wrong.empty()) {
        return wrong;
    }
    if (const auto known = replicated_.find(log.name);
        item.is_message() && known != replicated_.end() && known->second.contains(node)) {
        return fmt::format("it is handed number {}, although it knows a replicated topic of that name", item.number);
    }
    const bool was_kept_out = reading.is_denied || reading.is_refused;  // so it may have missed the end of a topic
    reading.is_denied =
        reading.is_denied && (item.kind == Item::Kind::keys_added || item.kind == Item::Kind::values_complete);
    if (wrong = IngestOracle::on_item(log, reading.notices, item); !wrong.empty() || item.is_notice()) {
        return wrong;
    }
    note_lag(node, log, reading, item);
    if (item.kind == Item::Kind::refused) {
        reading.is_refused = true;
    } else if (item.kind == Item::Kind::rewound) {
        reading.rewound.push_back({item.number, item.second});
        ++rewinds_;
    } else if (item.kind == Item::Kind::started) {
        // A feed that was freed while it was owed initial values starts again, to ask for them (R49).
        // The subscription that wanted them may have been cancelled since.
        const bool wants_values = feed.selection() != nullptr || feed.position.wants_latest();
        const bool asks_again = (std::exchange(reading.has_wanted_values, wants_values) || wants_values) &&
                                reading.is_open && !reading.has_ended && reading.rewound.empty() &&
                                reading.epoch == item.second && reading.next == item.number &&
                                nodes.at(node).freed_feeds.contains({names_[log.node], log.name});
        const bool leaves_tail =
            reading.is_open && reading.epoch != item.second && !was_kept_out &&
            is_untold(nodes, node, log_of(log.node, log.name, reading.epoch), reading.next, reading);
        reading.has_resumed = !asks_again && reading.rewound.empty() && item.number > 1 &&
                              (reading.is_open ? reading.epoch == item.second
                                               : has_given(earliest_for(node, log.name)->interest,
                                                           {names_[log.node], log.name, item.second, item.number}));
        wrong = asks_again    ? ""
                : leaves_tail ? "the rest of the earlier topic is neither delivered nor reported"
                : reading.is_open && !reading.has_ended && !was_kept_out &&
                        &log <= log_of(log.node, log.name, reading.epoch)
                    ? "it starts again"
                : item.second != feed.epoch() ? "it starts with another epoch"
                                              : check_start(node, log, reading, item);
        if (wrong.empty() && !feed.epochs.list().empty() && !is_epoch_list_of(log, feed.epochs.list())) {
            wrong = "it is told other epochs than the journal has";
        }
        reading.rewound.clear();
        reading.epoch = feed.epoch();
        reading.started_in = log.id;
        reading.next = item.number;
        const std::uint64_t stored = asks_again ? reading.stored.value_or(item.number - 1) : item.number - 1;
        reading.stored =
            earliest_for(node, log.name)->interest.holds_until_stored ? std::optional(stored) : std::nullopt;
        reading.is_open = true;
        reading.is_refused = false;
        reading.has_ended = reading.is_deferred = reading.is_incomplete = false;
        reading.joined_by = log.shown;
        reading.version_owed = 0;
        reading.newest.clear();
        std::ranges::for_each(reading.added_at, [](auto& added) { added.second = 0; });
        reading.wants_latest = feed.position.wants_latest();
        reading.has_snapshot = feed.values.snapshot_end() != 0;
        reading.remembers_epochs = feed.epochs.is_remembered();
        reading.wants_replay = feed.position.wants_replay() && log.journal;
    } else if (!reading.is_open || reading.epoch != feed.epoch()) {
        wrong = fmt::format("number {} comes before a start", item.number);
    } else if (item.kind == Item::Kind::initial_value || item.kind >= Item::Kind::ended) {
        wrong = take_selection_item(node, log, reading, item);
    } else if (wrong = pass_over(node, log, reading, item.number); !wrong.empty()) {
        return wrong;
    } else if (wrong = check_next(node, log, reading, item); item.is_message()) {
        if (wrong.empty() && item.kind == Item::Kind::keyed_message) {
            wrong = take_keyed(*earliest_for(node, log.name), log, reading, item, false);
        }
        reading.is_deferred = false;
        append(reading.messages, {item.number, item.number});
        append(booked_[{node, log.node, log.name}], {item.number, item.number});
        reading.next = item.number + 1;
        ++delivered_;
        const bool is_old =
            reading.wants_replay && log.topic != nullptr && item.number < log.topic->writer.view().oldest_number();
        replayed_ += is_old ? 1 : 0;
    } else if (item.kind == Item::Kind::gap) {
        append(reading.gaps, {item.number, item.second});
        reading.next = item.second + 1;
        ++gaps_;
    } else {
        reading.is_deferred = true;
    }
    return wrong;
}

/// The publisher learns the moment within 200 us, or else by a round trip that has begun after it.
Time TopicOracle::earliest_from_now(const Subscription& subscription) const {
    const Duration waited = clock_.now() - subscription.made;
    return subscription.made - std::max(waited, Duration::us(200)) - waited / 1000;
}

std::string TopicOracle::check_start(NodeId node, const LogRecord& log, const Reading& reading,
                                     const Item& item) const {
    if (log.journal && reading.is_open) {
        return check_continuation(log, reading.epoch, reading.next, reading, item.number);
    }
    const Subscription& subscription = *earliest_for(node, log.name);
    const topics::Interest& interest = subscription.interest;
    const auto given = std::ranges::find_if(interest.positions, [&](const topics::Position& position) {
        return position.topic == log.name && position.publisher == names_[log.node];
    });
    // Nothing that was there to be had may lie before the first number.
    std::uint64_t latest = log.shown + 1;
    if (subscription.may_inherit || item.number > latest) {
        return item.number <= latest ? "" : "it starts beyond the end";
    }
    if (given != interest.positions.end() && log.journal) {
        return check_continuation(log, given->epoch, given->next, reading, item.number);
    }
    if (!reading.rewound.empty()) {
        return "it is rewound although it has had nothing";
    }
    if (given != interest.positions.end()) {
        const std::uint64_t wanted = given->epoch == item.second ? given->next : 1;
        return item.number == wanted ? "" : fmt::format("it resumes at {}, not at {}", item.number, wanted);
    }
    if (log.journal && interest.since) {
        return check_time(log, subscription, item.number);
    }
    if (const auto first = log.messages.find(item.number);
        !interest.from_first && !interest.wants_latest && !reading.is_open && !log.is_stopping &&
        !(log.journal && log.journal->delivers_synced) && first != log.messages.end() && first->second.log == log.id &&
        first->second.published < earliest_from_now(subscription)) {
        return fmt::format("it starts at {}, which is older than its subscription", item.number);
    }
    if (subscription.made <= log.born && !(log.journal && interest.from_first)) {
        latest = log.first;
    }
    if (interest.from_first && log.topic != nullptr) {
        latest = std::min(latest, log.topic->writer.view().oldest_number());
    }
    if (interest.from_first && interest.wants_replay && log.journal) {
        latest = check_missing(log, {1, item.number - 1}).empty() ? latest : log.journal->oldest;
    }
    for (const auto& [key, number] : log.newest) {
        latest = interest.wants_latest ? std::min(latest, number) : latest;
    }
    return item.number <= latest ? "" : fmt::format("it starts at {}, which is after {}", item.number, latest);
}

std::string TopicOracle::check_next(NodeId node, const LogRecord& log, const Reading& reading, const Item& item) const {
    const std::uint64_t last = item.is_message() ? item.number : item.second;
    if (item.number != reading.next || last < item.number || last > log.shown || reading.has_ended) {
        return fmt::format("{}..{} comes where {} of {} is due", item.number, last, reading.next, log.shown);
    }
    if (item.kind == Item::Kind::deferred) {
        return reading.wants_replay ? "" : "messages are deferred that it would not be given";
    }
    if (item.kind == Item::Kind::gap) {
        return check_gap(node, log, reading, {item.number, last});
    }
    const bool is_keyed = item.kind == Item::Kind::keyed_message;
    return check_message(log, item.number, is_keyed ? std::optional(item.second) : std::nullopt,
                         {item.bytes, item.size});
}

std::string TopicOracle::check_message(const LogRecord& log, std::uint64_t number, std::optional<std::uint64_t> key,
                                       std::span<const std::byte> bytes) {
    const auto sent = log.messages.find(number);
    if (const DatagramRecord* const datagram = sent != log.messages.end() ? sent->second.datagram.get() : nullptr) {
        return !key && std::ranges::equal(bytes, datagram->bytes) &&
                       protocol::topics::Notices::behind(bytes.data(), false) == datagram->notices
                   ? ""
                   : fmt::format("datagram {} or its notices are not as they were published", number);
    }
    const bool is_same = sent != log.messages.end() && bytes.size() == sent->second.size && key == sent->second.key &&
                         holds_content({.incarnation = sent->second.log, .number = number}, bytes);
    return is_same ? "" : fmt::format("message {} is not as it was published", number);
}

std::string TopicOracle::check_gap(NodeId node, const LogRecord& log, const Reading& reading, NumberRange gap) const {
    if (std::string wrong = reading.wants_replay ? check_missing(log, gap) : ""; !wrong.empty()) {
        return wrong;
    }
    // A topic that delivers only synced messages can show more of them after its node has said where it ends.
    const bool shows_late = log.journal && log.journal->delivers_synced;
    const std::uint64_t end_told = shows_late ? log.shown_at_stop.value_or(log.shown) : log.shown;
    if (log.topic == nullptr || (log.is_stopping && gap.last >= end_told)) {
        return {};  // what a dead publisher leaves is not owed
    }
    if (const auto hold = log.holds.find(node); hold != log.holds.end() && gap.last >= hold->second.from) {
        return fmt::format("a holder misses {}..{}", gap.first, gap.last);
    }
    if (!reading.wants_latest) {
        const bool is_kept = gap.first >= log.topic->writer.view().oldest_number();
        return is_kept ? fmt::format("message {} is skipped although it is kept", gap.first) : "";
    }
    for (const auto& [key, number] : log.newest) {
        if (number >= gap.first && number <= gap.last &&
            is_wanted(*earliest_for(node, log.name), reading, key, number)) {
            return fmt::format("message {} is skipped although it is the newest of key {}", number, key);
        }
    }
    return {};
}

// — what is known —

const TopicOracle::Reading& TopicOracle::reading(NodeId node, NodeId publisher, const std::string& name) const {
    static const Reading none;
    const auto found = readings_.find({node, publisher, name});
    return found != readings_.end() ? found->second : none;
}

std::vector<NumberRange> TopicOracle::booked(NodeId node, NodeId publisher, const std::string& name) const {
    const auto found = booked_.find({node, publisher, name});
    return found != booked_.end() ? found->second : std::vector<NumberRange>();
}

const char* TopicOracle::owed(NodeId node, NodeId publisher) const {
    for (const LogRecord& log : logs_) {
        if (const char* const end = log.node == publisher && log.is_closed ? owed_by_closed(node, log) : nullptr) {
            return end;
        }
        if (log.node != publisher) {
            continue;
        }
        const Reading& read = reading(node, publisher, log.name);
        if (log.topic == nullptr) {
            if (read.is_open && read.epoch == log.epoch && !permissions_.was_ever_denied(publisher, node, log.name) &&
                is_untold(nodes, node, &log, read.next, read)) {
                return "hearing of the lost end of a topic";
            }
            continue;
        }
        if (const char* const own = log.journal && node == publisher ? owed_by_journal(log) : nullptr) {
            return own;
        }
        const topics::Subscriber* listed = nullptr;
        std::size_t subscribers = 0;
        for (const auto& [peer, subscriber] : log.topic->subscribers) {
            subscribers += subscriber.is_listed ? 1 : 0;
            listed = subscriber.is_listed && node_of_peer(publisher, peer) == node ? &subscriber : listed;
        }
        if (earliest_for(node, log.name) == nullptr || !permissions_.is_allowed(publisher, node, log.name)) {
            if (listed != nullptr) {
                return "leaving a topic";
            }
            if (read.is_open && read.epoch == log.epoch && !log.journal && !read.is_denied && !read.is_refused) {
                return "hearing that it has lost a permission";
            }
        } else if (listed == nullptr && ((read.is_refused && subscribers >= log.topic->settings.subscribers_max) ||
                                         (read.is_denied && replicated_.contains(log.name)))) {
            continue;
        } else if (!read.is_open || read.epoch != log.topic->epoch) {
            return "joining a topic";
        } else if (read.next <= log.shown) {
            return "reading a topic";
        } else if (listed == nullptr || listed->handled != log.shown) {
            return "telling its progress in a topic";
        } else if (const char* const selected = owed_by_selection(node, log, read)) {
            return selected;
        }
    }
    return nullptr;
}

}  // namespace bowline::sim
