#pragma once

#include <cstdint>

#include "dataplane/intrusive_queue.hpp"
#include "dataplane/multicast/subscriber.hpp"

namespace bowline::dataplane::multicast {

/// Lets the subscribers of a topic catch up one after another, if together they are too slow. A subscriber that replays
/// from the journal needs a copy of its own, and a link that is divided among many copies may carry none of them as
/// fast as the topic grows. While one subscriber has the turn, the replays of the others pause (R26).
///
/// Thread: the worker's. Pure.
class CatchUpTurns {
public:
    using Subscribers = IntrusiveQueue<Subscriber, &Subscriber::in_topic>;

    /// Sets each subscriber's `is_paused`. `log_end` is the number of the topic's next message.
    void on_tick(const Subscribers& subscribers, std::uint64_t log_end);

private:
    /// How many messages the topic and the subscribers' streams have advanced in a period.
    struct Progress {
        std::uint64_t of_topic = 0;
        std::uint64_t of_all = 0;
        std::uint64_t of_fastest = 0;
        int replays = 0;
        Subscriber::CatchUp* with_turn = nullptr;
        Subscriber::CatchUp* next_in_line = nullptr;
    };

    [[nodiscard]] Progress end_period(const Subscribers& subscribers, std::uint64_t log_end);
    /// Both return whether a subscriber has the turn in the next period.
    bool begin_turn(const Progress& progress);
    bool continue_turn(const Progress& progress);

    std::uint64_t log_end_ = 0;       ///< at the beginning of the period
    std::uint64_t without_turn_ = 0;  ///< the progress of the subscriber with the turn, in the period before that began
    int ticks_ = 0;                   ///< in this period
    int periods_left_ = 0;            ///< of the turn, or else until the next may begin
    int backoff_ = 0;                 ///< the periods of waiting after the last turn that did not help
};

}  // namespace bowline::dataplane::multicast
