#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "sim/clock.hpp"

namespace bowline::sim {

/// A rate-limited FIFO queue shared by several links, such as a switch port. Drops frames when full.
///
/// Schedules no events: a frame's departure time is known on arrival.
class Bottleneck {
public:
    struct Config {
        std::uint64_t rate_bps = 0;     ///< bit/s on the wire
        std::uint32_t queue_bytes = 0;  ///< capacity, including the frame being sent
        bool has_histogram = true;  ///< for wait_quantile(); it takes memory for each microsecond of the longest wait
    };
    /// Statistics since construction or reset_figures().
    struct Figures {
        std::uint64_t frames = 0;  ///< frames forwarded
        std::uint64_t wire_bytes = 0;
        std::uint64_t dropped = 0;
        Duration wait_sum;  ///< total wait of forwarded frames until their first bit left
        Duration wait_max;
        std::vector<std::uint32_t> waits_us;  ///< histogram of waits, in whole microseconds
    };

    explicit Bottleneck(const Config& config);

    /// Returns when the last bit of a frame arriving `now` leaves, or nullopt if the frame is dropped.
    [[nodiscard]] std::optional<Time> pass(Time now, std::size_t frame_bytes);
    /// How long so many bytes take on the wire.
    [[nodiscard]] Duration time_of(std::uint64_t bytes) const;

    [[nodiscard]] const Figures& figures() const { return figures_; }
    void reset_figures();
    /// The `per_mille` quantile of the forwarded frames' waits, rounded up to a microsecond.
    [[nodiscard]] Duration wait_quantile(std::uint32_t per_mille) const;
    /// The fraction of `duration` spent sending, based on the frames forwarded.
    [[nodiscard]] double utilisation(Duration duration) const;

    /// Ethernet overhead per frame: preamble, FCS and interframe gap (IEEE 802.3).
    static constexpr std::size_t kWireOverhead = 8 + 4 + 12;

private:
    Config config_;
    Time free_at_;  ///< when the queue will be empty
    Figures figures_;
};

}  // namespace bowline::sim
