#pragma once

#include <atomic>
#include <vector>

#include "topics/common/context.hpp"
#include "topics/common/work_budget.hpp"
#include "topics/publish/topic_table.hpp"

namespace bowline::topics {

/// Tells readers which topics get messages, so that they need not look at the others (R19).
///
/// Readers on this thread are told through ReadyTopics. Other threads and processes poll a log from its message on,
/// because an announcement would delay each message by two cache misses. A topic is *active* until it has had no
/// message for about 100 ms. If more than a few are polled, those without a message for 50 µs become *quiet*: nobody
/// polls them, and their next message is announced again. So readers poll few logs, however many are active.
///
/// It also marks the times of a young topic's messages.
class Activity {
public:
    Activity(TopicContext& node, dataplane::topics::ActivityRing& activity_ring, TopicTable& table)
        : node_(node), activity_ring_(activity_ring), table_(table) {}

    /// Makes room for all topics, so that no send allocates.
    void reserve();
    /// Call after each message.
    void on_message(Topic& topic) {
        if (!topic.gate.has_to_tell()) [[likely]] {
            return;
        }
        ready_.notify(topic.id, topic.gate.awaiting());
        if (!topic.gate.skips_activation()) [[unlikely]] {
            activate(topic);
        }
    }
    /// Until its next message, its readers need not poll it.
    void retire(Topic& topic);
    /// 0 while no topic is active. Otherwise it changes every 100 ms, as long as the program polls. Any thread.
    [[nodiscard]] std::uint64_t looks() const { return looks_.load(std::memory_order_relaxed); }
    /// Returns when to call it again.
    Time serve(Time now);
    /// For Task::quiet_topics.
    void find_quiet(Time now);
    void check_invariants() const;

private:
    struct Polled {
        Topic* topic;
        std::uint64_t next_number;  ///< at the last find_quiet()
    };

    void activate(Topic& topic);
    void deactivate(Topic& topic);
    void find_idle(Time now);
    void retire_some();
    void add_polled(Topic& topic);

    TopicContext& node_;
    dataplane::topics::ReadyTopics& ready_ = node_.shared.ready;
    dataplane::topics::ActivityRing& activity_ring_;
    TopicTable& table_;
    std::pmr::vector<Topic*> active_{node_.memory};
    std::pmr::vector<Topic*> due_{node_.memory};     ///< still active, until find_idle() gets to them
    std::pmr::vector<Topic*> idle_{node_.memory};    ///< still active, until retire_some() gets to them
    std::pmr::vector<Polled> polled_{node_.memory};  ///< active and not quiet
    std::pmr::vector<Topic*> timed_{node_.memory};   ///< their first message after the next poll gets a mark
    Time look_at_ = Time::never();                   ///< whether the active ones still are
    WorkBudget budget_;
    std::atomic<std::uint64_t> looks_{0};
};

}  // namespace bowline::topics
