#pragma once

#include <atomic>
#include <cstdint>
#include <functional>

#include "engine/threads/clock.hpp"
#include "protocol/time.hpp"

namespace spdlog {
class logger;
}
namespace bowline::detail {
struct Owner;
}
namespace bowline::topics {
struct Topic;
}

namespace bowline::engine {

struct Topics;

/// Serves a program that publishes without polling (R57). Each of its sends does the work of a poll that delivers
/// nothing. That holds from the start until the first poll, and again whenever a message has had no poll for a while.
class UnpolledSends {
public:
    /// What it needs of the engine, which outlives it.
    struct Parts {
        detail::Owner& owner;
        const Clock& clock;
        spdlog::logger& logger;
        protocol::Duration suspect_after;
        bool may_wait = true;        ///< a simulated send takes no time
        std::function<bool()> poll;  ///< see Poll::poll_for_send()
    };

    UnpolledSends(Parts engine, Topics& topics);

    /// Thread: control. Notices that the polls have ended. May be called at any rate.
    void watch(protocol::Time now);
    /// Thread: the owner, like the next. Call after a send to that topic, unless TopicsPoll::is_polled().
    void serve(const topics::Topic& topic);
    /// The program polls or stops.
    void end();

private:
    /// Returns false if it cannot do all the work of a poll.
    bool take_turn();
    /// Call before the first turn after a pause. Returns whether the peers may take this node for down.
    bool end_pause(protocol::Time now);
    void await_peers(const topics::Topic& topic, protocol::Time now);
    void warn_once(const char* why);

    const Parts engine_;
    Topics& topics_;
    protocol::Time served_at_;
    protocol::Duration patience_;  ///< what is left of the time that sends may wait for peers
    bool has_polled_;
    bool may_seem_down_ = false;  ///< as of the one poll that has followed a pause
    std::atomic<protocol::Time> unpolled_since_;
    std::atomic<protocol::Time> blocked_since_{protocol::Time::never()};  ///< by items that only a poll takes
    std::atomic<bool> is_served_{false};                                  ///< since the last poll
    std::atomic<bool> has_unsent_{false};  ///< the last send has left messages that only a poll transmits
    std::atomic<bool> has_warned_{false};
    /// Thread: control.
    struct {
        protocol::Time next;
        std::uint64_t looks = 0;  ///< see Activity::looks()
        unsigned times = 0;       ///< that it has found the same
    } watched_;
};

}  // namespace bowline::engine
