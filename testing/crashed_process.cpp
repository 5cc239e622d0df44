#include "testing/crashed_process.hpp"

#include <algorithm>

namespace bowline::simulated {

namespace {

constexpr const char* kHasCrashed = "this process has crashed in its world: return from the step";
/// It is long, so that a loop soon reaches its deadline.
constexpr Duration kShortestWait = Duration::ms(10);

}  // namespace

bool CrashedProcess::sleep(Duration time) {
    waited_ = waited_ + std::max(time, kShortestWait);
    tasks_.run(Time::never());
    return waited_ < kLongestCall;
}

WaitResult CrashedProcess::wait(Duration timeout) {
    const Duration time = std::min(timeout, kShortestWait * 10);
    if (sleep(time)) {
        return {time == timeout ? WaitStatus::timed_out : WaitStatus::ready};
    }
    abandon_if_overdue();
    return {WaitStatus::failed, {Error::Kind::misuse, kHasCrashed}};
}

void CrashedProcess::after_idle_poll(EngineSlot& engine) {
    if (!sleep({}) && engine.is_running()) {
        // The polls of a stop may be in a destructor, which must not throw.
        engine.controls().is_stopping() ? engine.kill() : abandon_if_overdue();
    }
}

void CrashedProcess::abandon_if_overdue() {
    constexpr unsigned kCallsBeforeThrow = 100;
    if (++overdue_calls_ == 10 * kCallsBeforeThrow) {
        scheduler_.fail_aloud(
            "its program has crashed, and goes on waiting: leave the loop when a wait or a poll fails");
    }
    if (overdue_calls_ > kCallsBeforeThrow) {
        throw Abandoned(kHasCrashed);
    }
}

}  // namespace bowline::simulated
