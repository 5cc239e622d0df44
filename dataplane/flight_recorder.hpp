#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "dataplane/event_log.hpp"
#include "dataplane/histogram.hpp"
#include "dataplane/large_buffer.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane {

/// Records a worker's recent decisions and timings. Any thread can read it at any time without the worker's help, even
/// if the worker is stalled.
///
/// Owner: the worker, except where marked "any thread". Times come from the worker's turns: nothing here reads a clock.
class FlightRecorder {
public:
    /// 16 buckets per octave: within 3% of the sample.
    static constexpr unsigned kBits = 4;
    using Recording = SharedHistogram<kBits>;
    using PeerRecording = HistogramWords<kBits>;
    using Durations = Histogram<kBits>;

    /// `stall_after`: a turn that takes longer is a stall.
    FlightRecorder(std::size_t peers, protocol::Duration stall_after);

    // — worker —

    /// Call once per turn with the turn's time, which marks the end of the previous turn. Idle turns, many millions per
    /// second, are recorded only if they stall.
    void on_turn(protocol::Time now, bool has_work) {
        const std::int64_t took = now.ns() - turned_at_.ns();
        turned_at_ = now;
        if (took > stall_after_.ns()) [[unlikely]] {
            on_stall(now, took);
        } else if (had_work_) {
            turns_.record(static_cast<std::uint64_t>(took));
        }
        had_work_ = has_work;
    }
    /// The worker slept deliberately from its last turn until now; this is not a stall.
    void on_slept(protocol::Time now) { turned_at_ = now; }
    void on_rtt(PeerIndex peer, protocol::Duration rtt) {
        this->rtt(peer).record(static_cast<std::uint64_t>(rtt.ns()));
    }
    /// Records the first transmission of `packets` packets, whose first messages were accepted at `accepted_at`.
    void on_sent(protocol::Time now, protocol::Time accepted_at, std::uint64_t packets = 1) {
        send_queue_.record(static_cast<std::uint64_t>((now - accepted_at).ns()), packets);
    }
    /// Records that a message from another thread left its ring (dedicated mode). The worker first saw it at `seen_at`.
    void on_taken(protocol::Time now, protocol::Time seen_at) {
        send_ring_.record(static_cast<std::uint64_t>((now - seen_at).ns()));
    }
    void note(protocol::Time now, LogKind kind, PeerIndex peer, std::uint64_t first = 0, std::uint64_t second = 0) {
        log_.note(now, kind, peer, first, second);
    }

    // — any thread —

    /// False if reserving address space failed.
    [[nodiscard]] bool has_memory() const { return log_.has_memory() && (peers_ == 0 || !rtts_.bytes().empty()); }
    [[nodiscard]] const EventLog& log() const { return log_; }
    [[nodiscard]] const Recording& turns() const { return turns_; }
    [[nodiscard]] const Recording& send_queue() const { return send_queue_; }
    [[nodiscard]] const Recording& send_ring() const { return send_ring_; }
    [[nodiscard]] PeerRecording rtt(PeerIndex peer) const {
        return {static_cast<std::uint64_t*>(static_cast<void*>(rtts_.bytes().data())) + peer, peers_};
    }
    /// Turns that took longer than `stall_after`.
    [[nodiscard]] std::uint64_t stalls() const { return stalls_.load(std::memory_order_relaxed); }

private:
    [[gnu::cold]] void on_stall(protocol::Time now, std::int64_t took);

    protocol::Duration stall_after_;
    protocol::Time turned_at_;  ///< when the latest turn began
    bool had_work_ = false;
    std::atomic<std::uint64_t> stalls_{0};
    Recording turns_{};
    Recording send_queue_{};
    Recording send_ring_{};
    std::size_t peers_;
    LargeBuffer rtts_;  ///< costs nothing until a peer is measured
    EventLog log_;
};

}  // namespace bowline::dataplane
