#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "protocol/time.hpp"

namespace bowline::topics {

/// Limits the work that one poll does besides delivering messages, so that a peer with a thousand topics is served over
/// many short polls. A unit is about 50 instructions.
///
/// A program that polls on a timer would need too long for that. So if work was left over, the next poll may use about
/// a hundredth of the time since then, if that is more. The two are not added, because some polls read no clock: a
/// program that never pauses can seem to have made a short pause.
class WorkBudget {
public:
    // What the kinds of work cost.
    static constexpr std::int64_t kLook = 1;      ///< at a topic or feed that needs little or nothing
    static constexpr std::int64_t kProgress = 4;  ///< sending or taking a `progress` frame
    static constexpr std::int64_t kOffer = 16;    ///< sending one
    static constexpr std::int64_t kControl = 40;  ///< taking any other frame without messages
    static constexpr std::int64_t kOpen = 100;    ///< each step of opening a feed

    /// Call once in a poll, before spend().
    void refill(protocol::Time now) {
        const std::int64_t pause_ns = std::exchange(was_short_, false) ? (now - refilled_at_).ns() : 0;
        left_ = std::max(kUnitsPerPoll, pause_ns / kPauseNsPerUnit);
        refilled_at_ = now;
    }
    /// False if the work has to wait for the next poll.
    [[nodiscard]] bool spend(std::int64_t units) {
        was_short_ = left_ <= 0;
        left_ -= units;
        return !was_short_;
    }

private:
    static constexpr std::int64_t kUnitsPerPoll = 200;
    static constexpr std::int64_t kPauseNsPerUnit = 2000;

    std::int64_t left_ = 0;
    protocol::Time refilled_at_;
    bool was_short_ = false;
};

}  // namespace bowline::topics
