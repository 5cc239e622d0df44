#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "control/clock_watch.hpp"
#include "control/controller.hpp"
#include "engine/threads/worker_link.hpp"

namespace bowline::engine {

/// Has the sessions replaced when the clocks jump, and vouches for them to the workers at all other times.
///
/// Thread: control, with security on.
class ResumeGuard {
public:
    using Links = std::span<const std::unique_ptr<WorkerLink>>;

    /// Call before all else in each step. `has_commands`: some of the controller's have not reached their link yet.
    void look(protocol::Time now, control::Controller& controller, Links links, bool has_commands);

private:
    enum class Phase : std::uint8_t {
        vouching,
        halting,  ///< the commands that stop the old sessions are being issued
        waiting,  ///< for the workers to obey them
    };

    [[nodiscard]] bool have_obeyed(Links links) const;

    control::ClockWatch watch_;
    Phase phase_ = Phase::vouching;
    std::vector<std::uint64_t> issued_;  ///< by link, when `halting` ended
};

}  // namespace bowline::engine
