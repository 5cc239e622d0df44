#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "bowline/engine.hpp"
#include "bowline/topic.hpp"

namespace bowline::tools {

/// Follows each `topic_deferred` until its messages have come, so that a command does not end as if it had had them.
///
/// Thread: the engine's.
class DeferredMessages {
public:
    /// Call it with every message of a topic.
    void on_message(const Message& message) {
        if (!owed_.empty() && !message.is_initial_value()) {
            pass({message.peer(), message.topic()}, message.number());
        }
    }

    /// Call it from time to time if messages can be filtered out or conflated, because those never come.
    void on_positions(const std::vector<TopicPosition>& positions) {
        for (const Event& event : outstanding()) {
            const auto found = std::ranges::find_if(positions, [&](const TopicPosition& position) {
                return position.publisher == event.peer.name() && position.topic == event.topic();
            });
            if (found != positions.end() && found->next > event.first) {
                pass({event.peer, event.topic()}, found->next - 1);
            }
        }
    }

    /// Call it with every event. If that shows deferred messages to be lost with their journal, returns their gap.
    std::optional<Event> on_event(const Event& event) {
        const Log log(event.peer, event.topic());
        if (event.kind == Event::Kind::topic_deferred) {
            owed_[log] = event;
            starts_[log].has_deferred = true;
        } else if (event.kind == Event::Kind::topic_gap) {
            pass(log, event.last);
        } else if (event.kind == Event::Kind::topic_ended) {
            on_ended(log, event);
        } else if (event.kind == Event::Kind::topic_incomplete) {
            const std::optional<Event> lost = give_up(log);
            return event.last == 0 ? lost : std::nullopt;  // otherwise the event has the numbers
        } else if (event.kind == Event::Kind::topic_rewound) {
            return give_up(log);
        } else if (event.kind == Event::Kind::topic_started) {
            const bool is_other_epoch = std::exchange(starts_[log], {event.last}).epoch != event.last;
            return is_other_epoch && begins_another(log, event) ? give_up(log) : std::nullopt;
        }
        return std::nullopt;
    }

    [[nodiscard]] bool has(Peer publisher, std::string_view topic) const { return owed_.contains({publisher, topic}); }
    [[nodiscard]] bool empty() const { return owed_.empty(); }
    /// The events, narrowed to the messages that have not come.
    [[nodiscard]] std::vector<Event> outstanding() const {
        std::vector<Event> events;
        for (const auto& [log, event] : owed_) {
            events.push_back(event);
        }
        return events;
    }

private:
    using Log = std::pair<Peer, std::string_view>;
    struct Start {
        std::uint64_t epoch = 0;
        bool has_deferred = false;  ///< since then, and no message has followed
    };

    [[nodiscard]] bool begins_another(const Log& log, const Event& event) const {
        const auto found = owed_.find(log);
        return found != owed_.end() && (event.first == 1 || event.first < found->second.first);
    }

    /// An end that follows the deferral at once says only that the topic is closed.
    void on_ended(const Log& log, const Event& event) {
        if (!starts_[log].has_deferred) {
            pass(log, event.last);
        }
        if (!owed_.contains(log)) {
            starts_.erase(log);
        }
    }

    void pass(const Log& log, std::uint64_t number) {
        if (const auto found = owed_.find(log); found != owed_.end() && number >= found->second.last) {
            owed_.erase(found);
        } else if (found != owed_.end()) {
            found->second.first = number + 1;
            starts_[log].has_deferred = false;
        }
    }

    std::optional<Event> give_up(const Log& log) {
        const auto node = owed_.extract(log);
        if (!node) {
            return std::nullopt;
        }
        node.mapped().kind = Event::Kind::topic_gap;
        return node.mapped();
    }

    std::map<Log, Event> owed_;
    std::map<Log, Start> starts_;  ///< the latest of each topic that is not over
};

}  // namespace bowline::tools
