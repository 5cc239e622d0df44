#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "protocol/time.hpp"

namespace bowline::dataplane {

/// Notices when a log carries a flood, and finds the faster way to write it. Between cores that share a cache, that is
/// straight into the log. Between others each store would wait for the reader to give up its line, and it is much
/// faster to gather a record in private and stream it past the caches. Threads move, so both ways are timed now and
/// then. The choice affects nothing but speed.
///
/// Pure.
class FloodWatch {
public:
    /// A shorter record says nothing of a flood, unless streams() holds.
    static constexpr std::uint32_t kLongBytes = 4096;
    static constexpr std::uint32_t kRecordsPerTrial = 1024;
    static constexpr std::uint32_t kRecordsPerChoice = 32 * kRecordsPerTrial;

    /// `received`: changes with each record from the other side. A long question is no flood.
    void on_record(protocol::Time now, std::uint32_t bytes, std::uint32_t received) {
        if (bytes < kLongBytes || std::exchange(received_, received) != received) {
            patience_ -= patience_ != 0 ? 1U : 0U;
            return;
        }
        patience_ = 2;  // a turn of a flood may end with a short record
        has_flooded_ = true;
        const std::int64_t took = std::clamp<std::int64_t>((now - latest_).ns(), 0, kPauseNs);
        latest_ = std::max(latest_, now);
        const std::uint32_t count = count_++ % kRecordsPerChoice;
        // A trial begins with a lap of the log, to put its lines where this way leaves them.
        if (count < 2 * kRecordsPerTrial && count % kRecordsPerTrial >= kRecordsPerTrial / 4) {
            Trial& trial = trials_[streams_ ? 1 : 0];
            trial.ns += took;
            trial.bytes += bytes;
        }
        if (count == kRecordsPerTrial - 1) {
            streams_ = !streams_;
        } else if (count == 2 * kRecordsPerTrial - 1) {
            const auto [straight, streamed] = std::exchange(trials_, {});
            streams_ = streamed.ns * straight.bytes < straight.ns * streamed.bytes / 16 * 15;
        }
    }

    /// Whether the next record is to be gathered and streamed.
    [[nodiscard]] bool streams() const { return streams_ && patience_ != 0; }
    /// Whether there has been a flood since the last call.
    [[nodiscard]] bool take_flood() { return std::exchange(has_flooded_, false); }

private:
    static constexpr std::int64_t kPauseNs = 1'000'000;  ///< a longer one is not the log's doing
    struct Trial {
        std::int64_t ns = 0;
        std::int64_t bytes = 0;
    };

    std::uint32_t patience_ = 0;
    bool streams_ = false;
    bool has_flooded_ = false;
    std::uint32_t received_ = 0;
    std::uint32_t count_ = 0;
    protocol::Time latest_;
    std::array<Trial, 2> trials_{};  ///< straight, streamed
};

}  // namespace bowline::dataplane
