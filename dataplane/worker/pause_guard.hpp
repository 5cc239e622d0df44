#pragma once

#include <algorithm>
#include <atomic>

#include "protocol/time.hpp"

namespace bowline::dataplane {

/// Keeps a worker from protecting packets after the whole process has stood still, until control has replaced the
/// sessions (§10.3 of docs/PROTOCOL.md). A worker that is restored from a checkpoint would otherwise be quicker than
/// control, and repeat the nonces of its original.
///
/// Owner: the worker.
class PauseGuard {
public:
    static constexpr protocol::Duration kLongest = protocol::Duration::s(2);

    /// Before the worker runs; without this call everything is allowed. `vouched` is the latest time at which control
    /// knew all sessions to be fit for sending, and must outlive the worker's last turn.
    void follow(const std::atomic<protocol::Time>& vouched) {
        vouched_ = &vouched;
        look_at_ = protocol::Time();
    }
    [[nodiscard]] bool allows(protocol::Time now) { return now < look_at_ || look(now); }

private:
    /// The worker's own packets also show that there was no pause, so a control thread that is held up stops no stream.
    [[gnu::noinline]] bool look(protocol::Time now) {
        if (now - std::max(allowed_at_, vouched_->load(std::memory_order_acquire)) > kLongest) {
            return false;
        }
        allowed_at_ = now;
        look_at_ = now + kLongest / 8;
        return true;
    }

    protocol::Time look_at_ = protocol::Time::never();
    protocol::Time allowed_at_;
    const std::atomic<protocol::Time>* vouched_ = nullptr;
};

}  // namespace bowline::dataplane
