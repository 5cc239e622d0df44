#include "dataplane/topics/bulk_gate.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "dataplane/topics/topic_stream.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::topics {

namespace {

using protocol::Duration;

/// The limit on the packets in flight times the queue that they meet, for a stream that may crowd a multicast channel.
/// It grows by as much for each kCrowdingPathStep of the path's round trip.
constexpr Duration kCrowdingBudget = Duration::ms(40);
constexpr Duration kCrowdingPathStep = Duration::us(800);

/// A BulkWindow excuses what looks like a pause, or like a longer path. The queue of many streams on a slow link looks
/// like both to each of them. So a stricter limit applies once subscribers on the channel have met a queue (R27).
bool crowds_channel(const TopicStream& stream, const PeerReader& reader) {
    const protocol::Rtt& rtt = stream.send.rtt();
    if (reader.tracked == nullptr || !reader.tracked->state.joining.may_crowd || !rtt.has_sample()) {
        return false;
    }
    const Duration queue = rtt.path() - rtt.rttvar() - rtt.min_rtt();
    const Duration budget = kCrowdingBudget * (1 + rtt.min_rtt().ns() / kCrowdingPathStep.ns());
    return queue * static_cast<std::int64_t>(stream.send.in_flight_pkts()) >= budget;
}

std::uint64_t lag_of(const TopicCursor& cursor) {
    const std::uint64_t end = cursor.log().next_number();
    return end - std::min(end, cursor.number());
}

}  // namespace

bool BulkGate::has_room(const TopicStream& stream, const PeerReader& reader) {
    // Behind a policer no queue shows that live messages wait. Bulk then keeps one packet in so many.
    constexpr std::uint64_t kLeastShareOneIn = 8;
    if (!window_.has_value()) {
        return true;
    }
    // Live packets count as crowding too, so without the first condition they could keep a reader here for ever.
    if (!window_->is_acknowledged(stream.send.window().una().value()) && crowds_channel(stream, reader)) {
        return false;
    }
    const std::uint64_t packet = stream.next_packet();
    const bool live_waits = live_backlog_in_ != 0 && packet <= live_backlog_in_ + 1 &&
                            stream.send.in_flight_pkts() != 0 && !protocol::mutated("bulk_shares_with_live");
    return (!live_waits || packet >= window_->last_packet() + kLeastShareOneIn) &&
           window_->admits(packet, stream.send.window().una().value(), stream.send.in_flight_pkts());
}

[[gnu::noinline]] void BulkGate::follow_lag(PeerReader& reader) {
    // The last record needs no catching up, and TopicScheduler::fill() may send it without a look at the reader.
    const std::uint64_t lag = reader.is_linked && !reader.is_urgent ? lag_of(reader.cursor) : 0;
    reader.least_lag = reader.is_catching_up ? std::min(reader.least_lag, lag) : lag;
    reader.is_catching_up = lag > 1;
}

bool BulkGate::is_gaining(const PeerReader& reader) {
    return lag_of(reader.cursor) <= reader.least_lag || protocol::mutated("bulk_falls_behind");
}

[[gnu::noinline]] bool BulkGate::admit(TopicStream& stream, PeerReader& reader) {
    if (!window_.has_value()) {
        const protocol::Rtt& rtt = stream.send.rtt();
        window_.emplace(static_cast<std::uint32_t>(stream.send.window().capacity()),
                        rtt.has_sample() ? rtt.min_rtt() : protocol::Duration());
    }
    if (!stream.has_bulk) {
        stream.has_bulk = true;
        stream.send.report_acks_to(&*window_);
    }
    if (has_room(stream, reader)) {
        return true;
    }
    reader.is_waiting = true;  // so that nothing else queues it
    reader.next_waiting = nullptr;
    (first_ == nullptr ? first_ : last_->next_waiting) = &reader;
    last_ = &reader;
    return false;
}

[[gnu::noinline]] void BulkGate::on_packed(const TopicStream& stream, bool is_bulk, bool has_live_backlog) {
    if (is_bulk && window_.has_value()) {
        window_->on_packed(stream.next_packet());
    } else if (has_live_backlog) {
        live_backlog_in_ = stream.next_packet();
    }
}

void BulkGate::queue_waiting(TopicStream& stream) {
    while (first_ != nullptr) {
        PeerReader& reader = *std::exchange(first_, first_->next_waiting);
        reader.is_waiting = false;
        stream.queue(reader);
    }
}

[[gnu::noinline]] void BulkGate::release(TopicStream& stream) {
    if (has_waiting()) {
        return has_room(stream, *first_) ? queue_waiting(stream) : void();
    }
    if (!window_.has_value() || window_->is_acknowledged(stream.send.window().una().value())) {
        stream.has_bulk = false;
        stream.send.report_acks_to(nullptr);
    }
}

void BulkGate::reset(TopicStream& stream) {
    queue_waiting(stream);
    window_.reset();
    live_backlog_in_ = 0;
    release(stream);
}

}  // namespace bowline::dataplane::topics
