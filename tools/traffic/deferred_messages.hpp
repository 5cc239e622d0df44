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
        } else if (event.kind == Event::Kind::topic_gap || event.kind == Event::Kind::topic_ended) {
            pass(log, event.last);
        } else if (event.kind == Event::Kind::topic_rewound || begins_another(log, event)) {
            return give_up(log);
        }
        return std::nullopt;
    }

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

    [[nodiscard]] bool begins_another(const Log& log, const Event& event) const {
        const auto found = owed_.find(log);
        return event.kind == Event::Kind::topic_started && found != owed_.end() &&
               (event.first == 1 || event.first < found->second.first);
    }

    void pass(const Log& log, std::uint64_t number) {
        if (const auto found = owed_.find(log); found != owed_.end() && number >= found->second.last) {
            owed_.erase(found);
        } else if (found != owed_.end()) {
            found->second.first = number + 1;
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
};

}  // namespace bowline::tools
