#include "protocol/congestion/bulk_window.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "protocol/mutant.hpp"

namespace bowline::protocol {

namespace {

constexpr Duration kQueueDelay = Duration::us(500);
/// For how much of each round trip a stream may always keep the bottleneck busy.
constexpr Duration kBusyTimeMin = Duration::us(250);
constexpr std::uint8_t kJitterSamples = 16;
/// Packets that keep their order wait for the latest among them, so a busy path is as slow as its worst jitter. That is
/// about so many times the average that peak_jitter() takes.
constexpr std::int64_t kWorstJitterFactor = 8;
constexpr Duration kPeakJitterLasts = Duration::s(10);
/// Swift takes a queue that it cannot shorten for the path, and would then keep it up against the flows that made it.
/// So it steps back now and then, like LEDBAT++ (draft-irtf-iccrg-ledbat-plus-plus).
constexpr Duration kDrainsEvery = Duration::ms(250);
constexpr std::int64_t kDrainsEveryRoundTrips = 16;

SwiftSettings bulk_settings() {
    SwiftSettings settings;
    settings.queue_delay = kQueueDelay;
    settings.min_cwnd_milli = 1000;
    return settings;
}

}  // namespace

BulkWindow::BulkWindow(std::uint32_t window_pkts, Duration least_rtt) : swift_(bulk_settings(), window_pkts, {}) {
    swift_.on_opened({.now = {}, .last_sent = {}, .srtt = least_rtt});
}

bool BulkWindow::admits(std::uint64_t packet, std::uint64_t una, std::uint64_t in_flight_pkts) {
    if (packet == last_packet_) {
        return true;
    }
    // No packet is marked, so this is only a bound. It is exact once the last one has arrived.
    in_flight_pkts_ = is_acknowledged(una) ? 0 : std::min(in_flight_pkts_, in_flight_pkts);
    is_full_ = in_flight_pkts_ >= swift_.cwnd_pkts() && !mutated("bulk_takes_window");
    return !is_full_;
}

void BulkWindow::on_packed(std::uint64_t packet) {
    in_flight_pkts_ += std::exchange(last_packet_, packet) != packet ? 1U : 0U;
}

Duration BulkWindow::longest_gap(Time now, Duration rtt) {
    const Duration gap = std::min(now - acked_at_, rtt);
    if (gap >= gap_ || gap_ended_at_ < now - rtt) {
        gap_ = gap;
        gap_ended_at_ = now;
    }
    return gap_;
}

/// A queue of ours rises and falls over many samples, so only a change that the next sample takes back counts. A busy
/// path hides its jitter, which is why the peak is kept.
Duration BulkWindow::peak_jitter(Time now, Duration delay) {
    const Duration change = samples_ == 0 ? Duration() : delay - delay_;
    const bool turns = (change.ns() < 0) != (change_.ns() < 0);
    const Duration taken_back = Duration::ns(turns ? std::min(std::abs(change.ns()), std::abs(change_.ns())) : 0);
    samples_ = std::min(static_cast<std::uint8_t>(samples_ + 1), kJitterSamples);
    jitter_ = jitter_ + (taken_back - jitter_) / samples_;
    delay_ = delay;
    change_ = change;
    if (jitter_ >= peak_jitter_ || now - peak_at_ >= kPeakJitterLasts) {
        peak_jitter_ = jitter_;
        peak_at_ = now;
    }
    return peak_jitter_;
}

void BulkWindow::on_acked(const CongestionView& view, const CongestionAck& ack) {
    if (ack.rtt.has_value()) {
        // A bottleneck passes packets one after the other, so acks keep coming while it has a queue of ours. A delay
        // that is mostly one gap between acks is the pause of a process on the way. A smaller window would not shorten
        // that.
        const bool is_pause =
            *ack.rtt - longest_gap(view.now, *ack.rtt) < kBusyTimeMin && !mutated("bulk_pause_is_queue");
        const Duration jitter = peak_jitter(view.now, *ack.rtt - ack.delay) * kWorstJitterFactor;
        CongestionView own = view;
        own.in_flight_pkts = is_full_ ? swift_.cwnd_pkts() : 0;  // so that only a window that is used grows
        swift_.on_acked_with_allowance(own, ack,
                                       is_pause                          ? *ack.rtt
                                       : mutated("bulk_jitter_is_queue") ? Duration()
                                                                         : jitter);
    }
    acked_at_ = view.now;
    if (view.now >= drains_at_ && !mutated("bulk_keeps_others_queue")) {
        drains_at_ = view.now + std::max(kDrainsEvery, view.srtt * kDrainsEveryRoundTrips);
        swift_.drain_again();
    }
}

}  // namespace bowline::protocol
