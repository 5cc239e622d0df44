#pragma once

#include <cstdint>
#include <utility>

#include "protocol/time.hpp"

namespace bowline::engine {

/// When an engine runs its path dry: once in each interval in which no packet has moved. Traffic keeps the path warm by
/// itself, and must not wait for a dry run.
///
/// Thread: the owner. Pure.
class WarmTimer {
public:
    /// Never due.
    WarmTimer() = default;
    /// 0: never due.
    explicit WarmTimer(protocol::Duration interval)
        : due_(interval.ns() > 0 ? protocol::Time() : protocol::Time::never()), interval_(interval) {}

    [[nodiscard]] bool is_due(protocol::Time now) const { return now >= due_; }
    /// Begins the next interval. `packets`: all that have moved so far. Returns whether the last one was idle.
    [[nodiscard]] bool on_due(protocol::Time now, std::uint64_t packets) {
        due_ = now + interval_;
        return std::exchange(packets_, packets) == packets;
    }

private:
    protocol::Time due_ = protocol::Time::never();
    protocol::Duration interval_;
    std::uint64_t packets_ = 0;
};

}  // namespace bowline::engine
