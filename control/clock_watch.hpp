#pragma once

#include <cstdint>
#include <optional>

#include "dataplane/worker/pause_guard.hpp"
#include "protocol/time.hpp"

namespace bowline::control {

/// Notices that the process may have been restored from a snapshot or a checkpoint. A restored process has only its
/// clocks to tell by, and which of them jumps depends on the tool, so a long pause and a new time of day count too.
///
/// Owner: the control thread, which looks several times a second. Sans-IO.
class ClockWatch {
public:
    /// True if either clock has moved too far since the last call. `wall_ns` is the time of day.
    [[nodiscard]] bool has_jumped(protocol::Time now, std::int64_t wall_ns) {
        const std::optional<Reading> last = last_;
        last_ = {now, wall_ns};
        return last && (is_far((now - last->now).ns()) || is_far(wall_ns - last->wall_ns));
    }

private:
    struct Reading {
        protocol::Time now;
        std::int64_t wall_ns;
    };

    static bool is_far(std::int64_t ns) {
        constexpr std::int64_t most = dataplane::PauseGuard::kLongest.ns();
        return ns > most || ns < -most;
    }

    std::optional<Reading> last_;
};

}  // namespace bowline::control
