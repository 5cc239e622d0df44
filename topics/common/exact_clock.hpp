#pragma once

#include <functional>
#include <utility>

#include "protocol/time.hpp"

namespace bowline::topics {

/// The time that a poll is given can be much older than the poll, because most polls of a busy application read no
/// clock. That only delays a timer that is running. But an age, or a timer that begins, needs the present time.
class ExactClock {
public:
    ExactClock() = default;
    explicit ExactClock(std::function<protocol::Time()> read) : read_(std::move(read)) {}

    [[nodiscard]] bool is_set() const { return read_ != nullptr; }
    /// Returns `polled` if there is no clock to read.
    [[nodiscard]] protocol::Time now(protocol::Time polled = {}) const { return is_set() ? read_() : polled; }

private:
    std::function<protocol::Time()> read_;
};

}  // namespace bowline::topics
