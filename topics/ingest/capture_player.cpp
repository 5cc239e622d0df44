#include "topics/ingest/capture_player.hpp"

#include <algorithm>

namespace bowline::topics {

namespace {

/// Less than one poll reads of a topic, so that this node's own subscriptions keep up.
constexpr std::size_t kPlayedBytesMax = 8192;

}  // namespace

Time CapturePlayer::when_due(Time captured) const {
    constexpr double kLatestNs = 1e18;  // so that no speed makes it overflow
    const double after_ns = speed_ > 0 ? std::min(static_cast<double>(captured.ns()) / speed_, kLatestNs) : 0;
    return *began_at_ + Duration::ns(static_cast<std::int64_t>(after_ns));
}

bool CapturePlayer::serve_until(Time captured) {
    if (captured < next_wait_ends_) {
        return true;
    }
    next_wait_ends_ = Time::never();
    bool is_blocked = false;
    for (Ingest* const ingest : ingests_) {
        ingest->serve(captured, Ingest::Phase::after_reading);
        is_blocked = is_blocked || ingest->is_blocked();
        next_wait_ends_ = earlier(next_wait_ends_, ingest->is_blocked() ? Time() : ingest->deadline());
    }
    return !is_blocked;
}

Time CapturePlayer::play(Time now, std::span<const IngestLine> lines) {
    if (!began_at_) {
        if (!std::ranges::all_of(ingests_, &Ingest::has_subscribers)) {
            return now + kIngestRetry * 10;
        }
        if (!is_read_.load(std::memory_order_acquire) && queue_.front() == nullptr) {
            return Time::never();  // or a pipe that begins late would be played in a burst
        }
        began_at_ = now;
    }
    for (std::size_t played = 0; played < kPlayedBytesMax;) {
        const bool is_read = is_read_.load(std::memory_order_acquire);
        const Captured* const next = queue_.front();
        if (next == nullptr) {
            is_over_ = is_read && serve_until(Time::never());
            for (std::size_t i = 0; is_over_ && i < ingests_.size(); ++i) {
                if (!failures_[i].empty()) {
                    ingests_[i]->fail(std::exchange(failures_[i], {}));
                }
            }
            return is_read && !is_over_ ? now + kIngestRetry : Time::never();
        }
        // Waits end in the order of the capture's time, also between two datagrams.
        const Time step = earlier(next->at, next_wait_ends_);
        if (when_due(step) > now) {
            return when_due(step);
        }
        const IngestLine& to = lines[next->line];
        if (!serve_until(step) || !to.ingest->has_room_for(next->size)) {
            return now + kIngestRetry;
        }
        if (step != next->at) {
            continue;
        }
        const bool fits = next->size <= next->bytes.size();
        const dataplane::ingest::Arrival arrival{.bytes = next->bytes.data(),
                                                 .at = next->at,
                                                 .stamp_ns = next->stamp_ns,
                                                 .size = fits ? next->size : 0,
                                                 .is_damaged = !fits};
        to.ingest->on_datagram(arrival, to.line, now, Ingest::Phase::after_reading);
        next_wait_ends_ = earlier(next_wait_ends_, to.ingest->is_blocked() ? Time() : to.ingest->deadline());
        played += arrival.size + 64;
        queue_.pop();
        if (queue_.popped() % (queue_.capacity() / 2) == 0) {
            on_room();
        }
    }
    return now;
}

}  // namespace bowline::topics
