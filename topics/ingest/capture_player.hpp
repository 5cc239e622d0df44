#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/ingest/format.hpp"
#include "dataplane/spsc_ring.hpp"
#include "topics/ingest/ingest.hpp"

namespace bowline::topics {

/// Gives ingests the datagrams of a capture file, which another thread reads. Their waits are timed by the capture's
/// clock, so the topics get the same messages at any speed.
///
/// Thread: the application's, unless noted. Pure; allocates only in the constructor.
class CapturePlayer {
public:
    struct Captured {
        std::int64_t stamp_ns = 0;  ///< since 1970
        Time at;                    ///< since the first; never goes back
        std::uint32_t size = 0;     ///< if that is more than `bytes` has, those are not set
        std::uint16_t line = 0;     ///< among all lines of the node
        std::array<std::byte, dataplane::ingest::kDatagramMax> bytes{};
    };

    /// `speed`: a factor, or 0 for as fast as the subscribers read.
    CapturePlayer(std::vector<Ingest*> ingests, double speed) : ingests_(std::move(ingests)), speed_(speed) {}

    /// The reading thread fills this, calls end() after the last datagram, and then has play() called.
    [[nodiscard]] dataplane::SpscRing<Captured>& queue() { return queue_; }
    /// Why each of ingests() fails at the end; empty if it does not. The reading thread's, until it calls end().
    [[nodiscard]] std::span<std::string> failures() { return failures_; }
    void end() { is_read_.store(true, std::memory_order_release); }

    /// Plays a little of what is due. Returns when it is to be called again, unless the reading thread says so.
    [[nodiscard]] Time play(Time now, std::span<const IngestLine> lines);
    /// All has been published.
    [[nodiscard]] bool is_over() const { return is_over_; }
    [[nodiscard]] std::span<Ingest* const> ingests() const { return ingests_; }

    std::function<void()> on_room;  ///< called when the queue is half empty

private:
    /// Returns false if an ingest is blocked.
    bool serve_until(Time captured);
    [[nodiscard]] Time when_due(Time captured) const;

    dataplane::SpscRing<Captured> queue_{256};
    const std::vector<Ingest*> ingests_;
    std::vector<std::string> failures_ = std::vector<std::string>(ingests_.size());
    const double speed_;
    std::optional<Time> began_at_;
    Time next_wait_ends_ = Time::never();  ///< by the capture's clock; no ingest's deadline is earlier
    std::atomic<bool> is_read_{false};
    bool is_over_ = false;
};

/// How soon an ingest that is blocked tries again.
inline constexpr Duration kIngestRetry = Duration::ms(1);

}  // namespace bowline::topics
