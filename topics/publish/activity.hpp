#pragma once

#include <vector>

#include "topics/common/context.hpp"
#include "topics/publish/topic_table.hpp"

namespace bowline::topics {

/// Tells readers which topics get messages, so that they need not poll the others (R19). It also marks the times of a
/// young topic's messages.
class Activity {
public:
    Activity(TopicContext& node, dataplane::topics::ActivityRing& activity_ring, TopicTable& table)
        : node_(node), activity_ring_(activity_ring), table_(table) {}

    /// Makes room for all topics, so that no send allocates.
    void reserve();
    /// Call after a message, unless the topic's gate skips that.
    void activate(Topic& topic);
    /// Until its next message, its readers need not poll it.
    void retire(Topic& topic);
    /// Returns when to call it again.
    Time serve(Time now);
    void check_invariants() const;

private:
    TopicContext& node_;
    dataplane::topics::ActivityRing& activity_ring_;
    TopicTable& table_;
    std::pmr::vector<Topic*> active_{node_.memory};
    std::pmr::vector<Topic*> timed_{node_.memory};  ///< their first message after the next poll gets a mark
    Time look_at_ = Time::never();                  ///< whether the active ones still are
};

}  // namespace bowline::topics
