#pragma once

#include <cstdint>

#include "journal/disk.hpp"

namespace bowline::journal {

/// The time after which bulk work returns, so that its thread can do what is urgent. The work looks at it between its
/// steps, and always takes one.
class TimeSlice {
public:
    /// One that never ends.
    TimeSlice() = default;
    /// It begins now, by the clock of `disk`, which outlives this.
    explicit TimeSlice(Disk& disk, std::uint64_t length_ns = 2'000'000) : disk_(&disk), end_ns_(now_ns() + length_ns) {}

    [[nodiscard]] bool may_end() const { return disk_ != nullptr; }
    [[nodiscard]] bool is_over() const { return may_end() && now_ns() >= end_ns_; }

private:
    [[nodiscard]] std::uint64_t now_ns() const { return disk_->read_clocks().value_or(ClockReading()).monotonic_ns; }

    Disk* disk_ = nullptr;
    std::uint64_t end_ns_ = 0;
};

}  // namespace bowline::journal
