#pragma once

#include <algorithm>
#include <chrono>

#include "tools/session/nap.hpp"

namespace bowline::tools {

/// Spaces messages evenly. Oversleeping is made up for, but a pause of the input does not earn a burst.
class EvenPace {
public:
    using Seconds = std::chrono::duration<double>;

    explicit EvenPace(double rate) : interval_(rate > 0 ? 1 / rate : 0) {}

    /// Zero if the next message is due, and at most the length of a nap.
    std::chrono::nanoseconds time_left() { return std::min<std::chrono::nanoseconds>(time_to_next(), kNapMax); }
    std::chrono::nanoseconds time_to_next() {
        constexpr Seconds kCredit(0.01);
        if (interval_ == Seconds::zero()) {
            return {};
        }
        const Seconds now = std::chrono::steady_clock::now() - start_;
        due_ = std::max(due_, now - kCredit);
        return std::chrono::ceil<std::chrono::nanoseconds>(std::max(due_ - now, Seconds::zero()));
    }
    void count() { due_ += interval_; }

private:
    Seconds interval_;
    Seconds due_{};
    std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
};

}  // namespace bowline::tools
