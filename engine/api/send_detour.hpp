#pragma once

#include <atomic>

namespace bowline::detail {

/// The one test that a send makes: the engine is stopping, messages expire, a report may hold them back, or the inline
/// owner has to be woken.
///
/// Thread: the owner; is_on() on any.
class SendDetour {
public:
    explicit SendDetour(bool always) : is_on_(always), always_(always) {}

    [[nodiscard]] bool is_on() const { return is_on_.load(); }
    /// The inline owner's descriptor must become readable.
    [[nodiscard]] bool wakes() const { return wakes_; }

    void set_wakes(bool wakes) {
        wakes_ = wakes;
        is_on_.store(wakes || always_, std::memory_order_relaxed);
    }
    void turn_on_for_good() { is_on_ = always_ = true; }

private:
    std::atomic<bool> is_on_;
    bool always_;
    bool wakes_ = false;
};

}  // namespace bowline::detail
