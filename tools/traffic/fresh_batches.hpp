#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

namespace bowline::tools {

/// Chooses the size of the batches that `sub --conflate-after` writes. Only a message that is still in the engine can
/// be replaced by a newer one, so a batch should have no more than the output's reader takes in about half the lag.
///
/// Pure; single-threaded.
class FreshBatches {
public:
    using Clock = std::chrono::steady_clock;

    FreshBatches(std::chrono::nanoseconds lag, std::size_t bytes_max) : lag_(lag), bytes_max_(bytes_max) {}

    void on_write(std::size_t bytes, Clock::time_point now) {
        written_ = bytes;
        written_at_ = now;
    }
    /// The output has room again.
    void on_room(Clock::time_point now) {
        if (const std::size_t written = std::exchange(written_, 0); written != 0) {
            bytes_ = std::clamp<std::size_t>(now - written_at_ > lag_ / 2 ? written / 2 : written * 2, 1, bytes_max_);
        }
    }
    /// A batch ends with the message that brings it to this size.
    [[nodiscard]] std::size_t bytes() const { return bytes_; }

private:
    std::chrono::nanoseconds lag_;
    std::size_t bytes_max_;
    std::size_t bytes_ = 1;
    std::size_t written_ = 0;
    Clock::time_point written_at_;
};

}  // namespace bowline::tools
