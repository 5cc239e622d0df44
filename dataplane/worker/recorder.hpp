#pragma once

#include <cstddef>
#include <cstdint>

#include "dataplane/flight_recorder.hpp"
#include "dataplane/peer.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane {

/// Passes a worker's decisions and timings to its FlightRecorder, if it has one.
class WorkerRecorder {
public:
    explicit WorkerRecorder(const protocol::Time& turn_at) : turn_at_(turn_at) {}

    void on_sent(protocol::Time now, const protocol::Time& begun_at, std::size_t packets = 1) {
        if (recorder_ != nullptr) {
            recorder_->on_sent(now, begun_at, packets);
        }
    }
    void sample_wait(protocol::Time now, Inbox& inbox, std::uint64_t taken_before) {
        if (recorder_ != nullptr) {
            inbox.sample_wait(now, taken_before, *recorder_);
        }
    }

    void record_to(FlightRecorder& recorder) { recorder_ = &recorder; }

    void end_turn(protocol::Time now, bool has_work) {
        if (recorder_ != nullptr) {
            recorder_->on_turn(now, has_work);
        }
    }

    void on_slept(protocol::Time now) {
        if (recorder_ != nullptr) {
            recorder_->on_slept(now);
        }
    }

    void note(LogKind kind, const StreamHead* peer, std::uint64_t first = 0, std::uint64_t second = 0) {
        if (recorder_ != nullptr) {
            recorder_->note(turn_at_, kind, peer != nullptr ? peer->index : kNoPeer, first, second);
        }
    }

    void record_rtt(const StreamHead& peer, protocol::Duration rtt) {
        if (recorder_ != nullptr && rtt.ns() > 0) {
            recorder_->on_rtt(peer.index, rtt);
        }
    }

    void clear_rtt(const StreamHead& peer) {
        if (recorder_ != nullptr) {
            recorder_->rtt(peer.index).clear();
        }
    }
    [[gnu::noinline]] void note_ack(const StreamHead& peer, const protocol::AckInfo& ack, bool stale,
                                    std::uint64_t lost_before) {
        if (stale) {
            note(LogKind::stale_ack, &peer, ack.conn_id);
        }
        if (const std::uint64_t lost = peer.send.counters().lost - lost_before; lost > 0) {
            note(LogKind::lost, &peer, lost, peer.send.window().una().value());
        }
    }

    /// Records the effects of an expired timer.
    [[gnu::noinline]] void note_losses(const StreamHead& peer, const protocol::SendCounters& before) {
        const protocol::SendStream& stream = peer.send;
        const protocol::SendCounters& after = stream.counters();
        const std::uint64_t una = stream.window().una().value();
        if (after.timeouts != before.timeouts) {
            note(LogKind::timeout, &peer, static_cast<std::uint64_t>(stream.rto().ns()), una);
        }
        if (after.lost != before.lost) {
            note(LogKind::lost, &peer, after.lost - before.lost, una);
        }
        if (after.window_probes != before.window_probes) {
            note(LogKind::window_probe, &peer, una);
        }
    }

private:
    FlightRecorder* recorder_ = nullptr;
    const protocol::Time& turn_at_;
};

}  // namespace bowline::dataplane
