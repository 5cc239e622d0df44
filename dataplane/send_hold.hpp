#pragma once

#include <atomic>
#include <cstdint>

namespace bowline::dataplane {

/// With `on_undelivered = hold`: whether a peer's messages have been given up, and the application has yet to hear of
/// it (R12). The worker begins a hold, and the application's thread ends it.
///
/// A send on another thread may not see the hold in time. The worker gives that message up too, so a hold can have
/// several reports. They are far too few for the counts to wrap.
class SendHold {
public:
    /// Either thread.
    [[nodiscard]] bool is_on() const { return steps_.load() != steps_seen_.load(); }

    // — the worker —

    /// Call before any message is removed. The hold cannot end until end_report().
    void begin_report() { ++steps_; }
    /// The report is in the event ring, or there was nothing to report.
    void end_report(bool has_reported) { has_reported ? ++steps_ : --steps_; }

    // — the application's thread —

    /// Ends the hold if `has_had_all()`. Returns whether there is none.
    template <typename HasHadAll>
    [[nodiscard]] bool try_end(HasHadAll&& has_had_all) {
        if (const std::uint8_t steps = steps_.load(); steps != steps_seen_.load() && steps % 2 == 0 && has_had_all()) {
            steps_seen_ = steps;
        }
        return !is_on();
    }

private:
    std::atomic<std::uint8_t> steps_{0};  ///< two for each report
    std::atomic<std::uint8_t> steps_seen_{0};
};

}  // namespace bowline::dataplane
