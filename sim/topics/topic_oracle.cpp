#include "sim/topics/topic_oracle.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "protocol/topics/names.hpp"
#include "sim/content.hpp"
#include "sim/trace.hpp"

namespace bowline::sim {

namespace topics = control::topics;

void TopicOracle::fail(NodeId node, const std::string& what) {
    if (violation_.empty()) {
        violation_ =
            fmt::format("at {}, node {}: {}", format_time(Time() + (clock_.now() - origin_)), names_[node], what);
    }
}

// — publishers —

void TopicOracle::on_open(NodeId node, const topics::Topic& topic) {
    logs_.push_back({.node = node, .name = topic.name, .born = clock_.now(), .topic = &topic});
}

void TopicOracle::on_publish(std::uint64_t epoch, std::uint64_t number, std::size_t size,
                             std::optional<std::uint64_t> key) {
    Log& log = logs_[epoch - 1];
    log.messages.push_back({size, key});
    if (number != log.messages.size()) {
        fail(log.node, fmt::format("message {} of {} got the number {}", log.messages.size(), log.name, number));
    }
    if (key) {
        log.newest[*key] = number;
    }
}

void TopicOracle::on_holders(std::uint64_t epoch) {
    Log& log = logs_[epoch - 1];
    const topics::TopicSettings& settings = log.topic->settings;
    std::map<NodeId, Hold> holds;
    for (const auto& [peer, subscriber] : log.topic->subscribers) {
        if (!subscriber.holds || subscriber.has_died) {
            continue;
        }
        const NodeId node = node_of_peer(log.node, names_.size(), peer);
        if (!settings.hold_for_all && std::ranges::find(settings.hold_for, names_[node]) == settings.hold_for.end()) {
            fail(log.node, fmt::format("{} holds {} and is not named", names_[node], log.name));
        }
        const auto before = log.holds.find(node);
        const bool goes_on = before != log.holds.end() && before->second.serial == subscriber.serial;
        holds[node] = goes_on ? before->second : Hold{subscriber.serial, log.messages.size() + 1};
    }
    log.holds = std::move(holds);
}

// — subscribers —

void TopicOracle::on_subscribe(NodeId node, std::uint64_t id, const topics::Interest& interest) {
    subscriptions_[node].push_back({.id = id, .interest = interest, .made = clock_.now()});
}

void TopicOracle::on_cancel(NodeId node, std::uint64_t id) {
    std::erase_if(subscriptions_[node], [id](const Subscription& subscription) { return subscription.id == id; });
    for (Subscription& subscription : subscriptions_[node]) {
        subscription.may_inherit = true;
    }
    for (auto& [whose, reading] : readings_) {
        if (std::get<0>(whose) == node && earliest_for(node, std::get<2>(whose)) == nullptr) {
            reading.is_open = reading.is_refused = false;
        }
    }
}

void TopicOracle::on_stop(NodeId node) {
    for (Log& log : logs_) {
        log.is_stopping = log.is_stopping || log.node == node;
    }
}

void TopicOracle::on_end(NodeId node) {
    subscriptions_[node].clear();
    std::erase_if(readings_, [node](const auto& entry) { return std::get<0>(entry.first) == node; });
    for (Log& log : logs_) {
        log.topic = log.node == node ? nullptr : log.topic;
    }
}

const TopicOracle::Subscription* TopicOracle::earliest_for(NodeId node, std::string_view name) const {
    const auto found = std::ranges::find_if(subscriptions_[node], [name](const Subscription& subscription) {
        return protocol::topics::matches(subscription.interest.pattern, name);
    });
    return found != subscriptions_[node].end() ? &*found : nullptr;
}

void TopicOracle::on_item(NodeId node, NodeId publisher, const topics::Feed& feed, const topics::Item& item) {
    using Kind = topics::Item::Kind;
    Reading& reading = readings_[{node, publisher, feed.name}];
    std::string wrong;
    if (earliest_for(node, feed.name) == nullptr) {
        wrong = "no subscription matches";
    } else if (feed.epoch - 1 >= logs_.size() || logs_[feed.epoch - 1].node != publisher ||
               logs_[feed.epoch - 1].name != feed.name) {
        wrong = "it never had that epoch";
    } else if (item.kind == Kind::refused) {
        reading.is_refused = true;
    } else if (item.kind == Kind::started) {
        wrong = reading.is_open && feed.epoch <= reading.epoch ? "it starts again"
                : item.second != feed.epoch                    ? "it starts with another epoch"
                                                               : check_start(node, logs_[feed.epoch - 1], item);
        reading.epoch = feed.epoch;
        reading.next = item.number;
        reading.is_open = true;
        reading.is_refused = false;
        reading.wants_latest = feed.wants_latest;
    } else if (!reading.is_open || reading.epoch != feed.epoch) {
        wrong = fmt::format("number {} comes before a start", item.number);
    } else {
        wrong = check_next(node, reading, item);
        const std::uint64_t last = item.is_message() ? item.number : item.second;
        append(item.is_message() ? reading.messages : reading.gaps, {item.number, last});
        ++(item.is_message() ? delivered_ : gaps_);
        reading.next = last + 1;
    }
    if (!wrong.empty()) {
        fail(node, fmt::format("in {} of {}, {}", feed.name, names_[publisher], wrong));
    }
}

std::string TopicOracle::check_start(NodeId node, const Log& log, const topics::Item& item) const {
    const Subscription& subscription = *earliest_for(node, log.name);
    const topics::Interest& interest = subscription.interest;
    const auto given = std::ranges::find_if(interest.positions, [&](const topics::Position& position) {
        return position.topic == log.name && position.publisher == names_[log.node];
    });
    // Nothing that was there to be had may lie before the first number.
    std::uint64_t latest = log.messages.size() + 1;
    if (subscription.may_inherit) {
        return item.number <= latest ? "" : "it starts beyond the end";
    }
    if (given != interest.positions.end()) {
        const std::uint64_t wanted = given->epoch == item.second ? given->next : 1;
        return item.number == wanted ? "" : fmt::format("it resumes at {}, not at {}", item.number, wanted);
    }
    if (subscription.made <= log.born) {
        latest = 1;
    }
    if (interest.from_first && log.topic != nullptr) {
        latest = std::min(latest, log.topic->writer.view().oldest_number());
    }
    for (const auto& [key, number] : log.newest) {
        latest = interest.wants_latest ? std::min(latest, number) : latest;
    }
    return item.number <= latest ? "" : fmt::format("it starts at {}, which is after {}", item.number, latest);
}

std::string TopicOracle::check_next(NodeId node, const Reading& reading, const topics::Item& item) const {
    const Log& log = logs_[reading.epoch - 1];
    const std::uint64_t last = item.is_message() ? item.number : item.second;
    if (item.number != reading.next || last < item.number || last > log.messages.size()) {
        return fmt::format("{}..{} comes where {} of {} is due", item.number, last, reading.next, log.messages.size());
    }
    if (!item.is_message()) {
        return check_gap(node, log, reading, {item.number, last});
    }
    const Message& sent = log.messages[item.number - 1];
    const bool is_keyed = item.kind == topics::Item::Kind::keyed_message;
    const bool is_same = item.size == sent.size && (is_keyed ? std::optional(item.second) : std::nullopt) == sent.key &&
                         holds_content({.incarnation = reading.epoch, .number = item.number}, {item.bytes, item.size});
    return is_same ? "" : fmt::format("message {} is not as it was published", item.number);
}

std::string TopicOracle::check_gap(NodeId node, const Log& log, const Reading& reading, NumberRange gap) {
    if (log.topic == nullptr || (log.is_stopping && gap.last == log.messages.size())) {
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
        if (number >= gap.first && number <= gap.last) {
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

const char* TopicOracle::owed(NodeId node, NodeId publisher) const {
    for (const Log& log : logs_) {
        if (log.node != publisher || log.topic == nullptr) {
            continue;
        }
        const topics::Subscriber* listed = nullptr;
        std::size_t subscribers = 0;
        for (const auto& [peer, subscriber] : log.topic->subscribers) {
            subscribers += subscriber.is_listed ? 1 : 0;
            listed =
                subscriber.is_listed && node_of_peer(publisher, names_.size(), peer) == node ? &subscriber : listed;
        }
        const Reading& read = reading(node, publisher, log.name);
        if (earliest_for(node, log.name) == nullptr) {
            if (listed != nullptr) {
                return "leaving a topic";
            }
        } else if (!read.is_open || read.epoch != log.topic->epoch) {
            if (!read.is_refused || subscribers < log.topic->settings.subscribers_max) {
                return "joining a topic";
            }
        } else if (read.next <= log.messages.size()) {
            return "reading a topic";
        } else if (listed == nullptr || listed->handled != log.messages.size()) {
            return "telling its progress in a topic";
        }
    }
    return nullptr;
}

}  // namespace bowline::sim
