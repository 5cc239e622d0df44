#pragma once

#include <utility>

#include "topics/replicas/local_replica.hpp"

namespace bowline::topics::replicas {

/// Times how long a leader waits for the last followers' acknowledgements of one message or round (R54).
class LagTimer {
public:
    [[nodiscard]] bool is_running() const { return !started_at_.is_never(); }
    /// Whether LocalReplica::lag_max() had passed at the last serve().
    [[nodiscard]] bool is_overdue() const { return is_overdue_; }
    /// Needs is_running().
    [[nodiscard]] Duration lag(Time now) const { return now - started_at_; }

    void start(Time now) { started_at_ = now; }
    void serve(const LocalReplica& self) {
        if (!is_running() || is_overdue_) {
            return;
        }
        // If this look is late, the leader has stood still, and the acknowledgement may be waiting in its device.
        if (self.now() > started_at_ + self.lag_max() + self.slack() * 2 && !std::exchange(has_waited_again_, true)) {
            started_at_ = self.now() + self.slack() - self.lag_max();
        }
        is_overdue_ = self.now() >= started_at_ + self.lag_max();
        if (!is_overdue_) {
            self.node().serve_by(started_at_ + self.lag_max());
        }
    }

private:
    Time started_at_ = Time::never();
    bool is_overdue_ = false;
    bool has_waited_again_ = false;
};

}  // namespace bowline::topics::replicas
