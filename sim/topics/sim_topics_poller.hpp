#pragma once

#include <cstddef>
#include <functional>
#include <utility>

#include "poll/topics_poll.hpp"
#include "sim/sim_poller.hpp"

namespace bowline::sim {

/// Gives TopicsPoll a simulated worker and wake-ups.
class SimTopicsPoller : public polling::TopicsPoll<SimTopicsPoller> {
public:
    SimTopicsPoller(topics::TopicManager& manager, dataplane::topics::TopicScheduler& scheduler, SimPoller& peers,
                    std::function<void()> wake_neighbours)
        : TopicsPoll(manager, &scheduler), peers_(peers), wake_neighbours_(std::move(wake_neighbours)) {}

    /// Whether a poll has found that a message which was held may fit now. Asking clears it.
    [[nodiscard]] bool take_room() { return std::exchange(has_room_, false); }

    [[nodiscard]] Time worker_time() const { return peers_.now; }
    [[nodiscard]] Time poll_time() const { return peers_.now; }
    static void add(SimBatch& batch, const topics::Item& item, std::size_t /*index*/) {
        batch.add() = {.of_topic = item};
    }
    [[nodiscard]] bool send_topics();
    [[nodiscard]] bool send_topics_early();
    static void on_messages() {}
    void wake_readers() const { wake_neighbours_(); }
    static void wake_journal() {}
    void on_room() {
        has_room_ = true;
        wake_readers();
    }

private:
    SimPoller& peers_;
    const std::function<void()> wake_neighbours_;
    bool has_room_ = false;
};

}  // namespace bowline::sim
