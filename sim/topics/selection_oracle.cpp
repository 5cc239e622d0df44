// Part of TopicOracle: key sets, conflation and topics that end (R30 to R32).
#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "sim/topics/topic_oracle.hpp"

namespace bowline::sim {

namespace {

/// Whether that message or a later one retires the key.
bool is_retired_from(const LogRecord& log, std::uint64_t key, std::uint64_t number) {
    return std::any_of(log.messages.lower_bound(number), log.messages.end(),
                       [key](const auto& it) { return it.second.key == key && it.second.retires_key; });
}

}  // namespace

void TopicOracle::on_keys_added(NodeId node, std::uint64_t id, std::span<const std::uint64_t> keys,
                                std::uint64_t version) {
    Subscription& subscription = *std::ranges::find(subscriptions_[node], id, &Subscription::id);
    for (const std::uint64_t key : keys) {
        subscription.keys.try_emplace(key, version);
        subscription.keys_ever.insert(key);
    }
    for (auto& [whose, reading] : readings_) {
        if (std::get<0>(whose) == node && reading.is_open && earliest_for(node, std::get<2>(whose)) == &subscription) {
            reading.version_owed = version;
        }
    }
}

void TopicOracle::on_keys_removed(NodeId node, std::uint64_t id, std::span<const std::uint64_t> keys) {
    Subscription& subscription = *std::ranges::find(subscriptions_[node], id, &Subscription::id);
    std::ranges::for_each(keys, [&subscription](std::uint64_t key) { subscription.keys.erase(key); });
}

void TopicOracle::on_latest_restored(LogId id) {
    LogRecord& log = logs_[id - 1];
    for (const auto& [number, message] : log.messages) {
        note_newest(log, number, message);
    }
}

void TopicOracle::on_unpublish(LogId id) { logs_[id - 1].is_closed = logs_[id - 1].is_stopping = true; }

void TopicOracle::on_release(LogId id) {
    on_shown(id);
    logs_[id - 1].topic = nullptr;
}

/// A key that was added counts from the number that its event has named.
bool TopicOracle::is_wanted(const Subscription& subscription, const Reading& reading, std::optional<std::uint64_t> key,
                            std::uint64_t number) {
    if (!key || !subscription.interest.keys) {
        return true;
    }
    const auto found = subscription.keys.find(*key);
    const auto added = found != subscription.keys.end() ? reading.added_at.find(found->second) : reading.added_at.end();
    return found != subscription.keys.end() &&
           (found->second == 0 || (added != reading.added_at.end() && number >= added->second));
}

bool TopicOracle::has_waited(const MessageRecord& message, Duration lag) const {
    return clock_.now() - message.published >= lag - lag / 16;  // the nodes' clocks drift
}

/// Once the oldest item has waited, all that has been published may be conflated. An event has no known age.
void TopicOracle::note_lag(NodeId node, const LogRecord& log, Reading& reading, const Item& item) const {
    const Duration lag = earliest_for(node, log.name)->interest.conflate_after;
    const auto message = lag != Duration() && item.is_message() ? log.messages.find(item.number) : log.messages.end();
    if (lag != Duration() && (message == log.messages.end() || has_waited(message->second, lag))) {
        reading.conflates_to = log.shown;
    }
}

std::string TopicOracle::pass_over(NodeId node, const LogRecord& log, Reading& reading, std::uint64_t end) const {
    const Subscription* const subscription = earliest_for(node, log.name);
    if (subscription == nullptr || !subscription->interest.selects() || end > log.shown + 1) {
        return {};  // the caller's check of the number fails
    }
    const Duration lag = subscription->interest.conflate_after;
    for (; reading.next < end; ++reading.next) {
        const auto message = log.messages.find(reading.next);
        if (message == log.messages.end()) {
            return fmt::format("number {} is passed over, although it is a gap", reading.next);
        }
        if (log.topic == nullptr || reading.next < log.topic->writer.view().oldest_number() ||
            has_waited(message->second, lag)) {
            reading.conflates_to = log.shown;
        }
        const std::optional<std::uint64_t> key = message->second.key;
        const bool is_before_join = reading.wants_latest && reading.next <= reading.joined_by;
        if (!is_wanted(*subscription, reading, key, reading.next) ||
            (is_before_join && (!key || (message->second.retires_key && !reading.has_resumed)))) {
            continue;
        }
        const auto has_key = [&key](const auto& later) { return later.second.key == key; };
        if (!key || std::none_of(std::next(message), log.messages.end(), has_key)) {
            return fmt::format("message {} is left out although it is wanted and not superseded", reading.next);
        }
        if (!is_before_join && (lag == Duration() || reading.next > reading.conflates_to)) {
            return fmt::format("message {} is left out although it is wanted and has not waited", reading.next);
        }
    }
    return {};
}

std::string TopicOracle::take_keyed(const Subscription& subscription, const LogRecord& log, Reading& reading,
                                    const Item& message, bool is_initial) {
    if (subscription.interest.keys && !subscription.keys_ever.contains(message.second)) {
        return fmt::format("message {} has the key {}, which it has not asked for", message.number, message.second);
    }
    std::uint64_t& newest = reading.newest[message.second];
    if (is_initial && (!subscription.interest.wants_initial_values || message.number < newest)) {
        return fmt::format("the initial value {} of key {} is unwanted or outdated", message.number, message.second);
    }
    newest = message.number;
    return is_initial ? check_message(log, message.number, message.second, {message.bytes, message.size}) : "";
}

/// Unless the event is uncertain, each of its keys that had a message before the start has had one.
std::string TopicOracle::check_values(const Subscription& subscription, const LogRecord& log, const Reading& reading,
                                      const Item& complete) {
    const bool has_values = subscription.interest.wants_initial_values || reading.has_snapshot;
    if (complete.size != 0 || !has_values || subscription.may_inherit || reading.started_in != log.id) {
        return {};
    }
    for (const auto& [number, message] : log.messages) {
        const auto key = message.key ? subscription.keys.find(*message.key) : subscription.keys.end();
        const bool is_covered = subscription.interest.keys
                                    ? key != subscription.keys.end() && key->second == complete.second
                                    : message.key.has_value();
        if (is_covered && number <= reading.joined_by && number < complete.number && message.log == log.id &&
            !reading.newest.contains(message.key.value_or(0)) && reading.gaps.empty() &&
            !is_retired_from(log, message.key.value_or(0), number)) {
            return fmt::format("its initial values are called complete, but it has none of key {}",
                               message.key.value_or(0));
        }
    }
    return {};
}

std::string TopicOracle::take_selection_item(NodeId node, const LogRecord& log, Reading& reading, const Item& item) {
    if (reading.has_ended && item.kind != Item::Kind::ended) {
        return "keys are added or have an initial value after the end";
    }
    if (item.kind == Item::Kind::initial_value) {
        append(reading.initial_values, {item.number, item.number});
        return take_keyed(*earliest_for(node, log.name), log, reading, item.first_message(), true);
    }
    if (item.kind == Item::Kind::values_complete) {
        return check_values(*earliest_for(node, log.name), log, reading, item);
    }
    if (item.kind == Item::Kind::keys_added) {
        reading.added_at[item.second] = item.number;
        return item.number >= reading.next ? "" : fmt::format("keys are added at {}, which is past", item.number);
    }
    if (std::string wrong = reading.is_deferred ? "" : pass_over(node, log, reading, item.second + 1); !wrong.empty()) {
        return wrong;
    }
    // A journal's topic may have been published again meanwhile, in the same epoch.
    const bool was_closed = std::ranges::any_of(logs_, [&](const LogRecord& it) {
        return it.node == log.node && it.name == log.name && it.is_closed && it.shown == item.second;
    });
    if (!was_closed || std::exchange(reading.has_ended, true) ||
        (reading.next != item.second + 1 && !reading.is_deferred)) {
        return fmt::format("it ends with {}, where {} is due", item.second, reading.next);
    }
    return {};
}

const char* TopicOracle::owed_by_selection(NodeId node, const LogRecord& log, const Reading& reading) const {
    const Subscription& subscription = *earliest_for(node, log.name);
    if (reading.has_ended) {
        return nullptr;
    }
    if (reading.version_owed != 0 && !reading.added_at.contains(reading.version_owed)) {
        return "the event for added keys";
    }
    for (const auto& [key, number] : log.newest) {
        const auto is_in = [&number = number](NumberRange gap) { return gap.first <= number && number <= gap.last; };
        const auto had = reading.newest.find(key);
        if (subscription.interest.wants_initial_values && subscription.keys.contains(key) &&
            (had == reading.newest.end() || had->second != number) && std::ranges::none_of(reading.gaps, is_in)) {
            return "an initial value";
        }
    }
    return nullptr;
}

const char* TopicOracle::owed_by_closed(NodeId node, const LogRecord& log) const {
    if (log.topic != nullptr) {
        return "the closing of a topic";
    }
    const Reading& read = reading(node, log.node, log.name);
    // A journal's epoch outlasts a process, but its list of subscribers does not.
    const bool is_known = read.started_in == log.id || log.openers.contains(node);
    const bool is_reading = read.is_open && read.epoch == log.epoch && is_known && !read.is_refused &&
                            log.is_end_owed && latest_log(log.node, log.name) == &log;
    return is_reading && !read.has_ended && !read.is_denied ? "the end of a topic" : nullptr;
}

}  // namespace bowline::sim
