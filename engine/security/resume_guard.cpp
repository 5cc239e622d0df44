#include "engine/security/resume_guard.hpp"

#include <cstddef>

#include "os/wall_clock.hpp"

namespace bowline::engine {

void ResumeGuard::look(protocol::Time now, control::Controller& controller, Links links, bool has_commands) {
    if (watch_.has_jumped(now, os::unix_time_ns())) {
        controller.on_clock_jump(now);
        phase_ = Phase::halting;
    } else if (phase_ == Phase::halting && !controller.has_halts_due() && !has_commands) {
        issued_.clear();
        for (const std::unique_ptr<WorkerLink>& link : links) {
            issued_.push_back(link->commands.pushed());
        }
        phase_ = Phase::waiting;
    }
    if (phase_ == Phase::waiting && have_obeyed(links)) {
        phase_ = Phase::vouching;
    }
    const protocol::Time long_ago = protocol::Time() - dataplane::PauseGuard::kLongest;
    for (const std::unique_ptr<WorkerLink>& link : links) {
        link->vouched.store(phase_ == Phase::vouching ? now : long_ago, std::memory_order_release);
    }
}

bool ResumeGuard::have_obeyed(Links links) const {
    for (std::size_t i = 0; i < links.size(); ++i) {
        if (links[i]->commands.popped() < issued_[i]) {
            return false;
        }
    }
    return true;
}

}  // namespace bowline::engine
