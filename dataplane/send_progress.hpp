#pragma once

#include <atomic>
#include <cstdint>

#include "dataplane/spsc_ring.hpp"
#include "protocol/send_stream.hpp"

namespace bowline::dataplane {

/// How sending to a peer stands, as far as its application asks.
struct SendProgress {
    SendProgress() = default;
    explicit SendProgress(const protocol::SendStream& send)
        : acknowledged(send.acknowledged_message()),
          handled(send.handled_message()),
          packets(send.counters().packets),
          retransmits(send.counters().retransmits),
          acks(send.counters().acks),
          srtt_ns(send.rtt().srtt().ns()),
          queued_pkts(static_cast<std::uint32_t>(send.window().queued_pkts())),
          unacked_pkts(static_cast<std::uint32_t>(send.window().unacked_pkts())) {}

    std::uint64_t acknowledged = 0;
    std::uint64_t handled = 0;
    std::uint64_t packets = 0;
    std::uint64_t retransmits = 0;
    std::uint64_t acks = 0;
    std::int64_t srtt_ns = 0;
    std::uint32_t queued_pkts = 0;
    std::uint32_t unacked_pkts = 0;
};

/// A SendProgress that the worker writes whenever it has served the peer, and another thread reads without asking. One
/// cache line. The fields may be of different turns, but events that were pushed before a watermark are visible with
/// it.
class alignas(kCacheLine) SharedSendProgress {
public:
    /// `next_message`: the first that the worker has not taken. `position`: of the receive ring; the acks of all
    /// packets before it have been applied.
    void store(const SendProgress& status, std::uint64_t next_message, std::uint64_t position) {
        packets_.store(status.packets, std::memory_order_relaxed);
        retransmits_.store(status.retransmits, std::memory_order_relaxed);
        acks_.store(status.acks, std::memory_order_relaxed);
        srtt_ns_.store(status.srtt_ns, std::memory_order_relaxed);
        pkts_.store(std::uint64_t{status.queued_pkts} << 32U | status.unacked_pkts, std::memory_order_relaxed);
        acknowledged_.store(status.acknowledged, std::memory_order_release);
        handled_.store(status.handled, std::memory_order_release);
        next_message_.store(static_cast<std::uint32_t>(next_message), std::memory_order_release);
        position_.store(static_cast<std::uint32_t>(position), std::memory_order_release);
    }

    /// False for the moment in which the worker has passed on a packet before `position`, and not yet applied its ack.
    [[nodiscard]] bool covers(std::uint64_t position) const {
        return static_cast<std::int32_t>(position_.load(std::memory_order_acquire) -
                                         static_cast<std::uint32_t>(position)) >= 0;
    }
    /// `next_offered`: the application's next number. Messages that the worker has not seen count as a queued packet.
    [[nodiscard]] SendProgress load(std::uint64_t next_offered) const {
        const bool is_seen = next_message_.load(std::memory_order_acquire) == static_cast<std::uint32_t>(next_offered);
        SendProgress status;
        status.handled = handled_.load(std::memory_order_acquire);
        status.acknowledged = acknowledged_.load(std::memory_order_acquire);
        status.packets = packets_.load(std::memory_order_relaxed);
        status.retransmits = retransmits_.load(std::memory_order_relaxed);
        status.acks = acks_.load(std::memory_order_relaxed);
        status.srtt_ns = srtt_ns_.load(std::memory_order_relaxed);
        const std::uint64_t pkts = pkts_.load(std::memory_order_relaxed);
        status.unacked_pkts = static_cast<std::uint32_t>(pkts);
        status.queued_pkts = static_cast<std::uint32_t>(pkts >> 32U);
        status.queued_pkts += status.queued_pkts == 0 && !is_seen ? 1U : 0U;
        return status;
    }

private:
    std::atomic<std::uint64_t> acknowledged_{0};
    std::atomic<std::uint64_t> handled_{0};
    std::atomic<std::uint64_t> packets_{0};
    std::atomic<std::uint64_t> retransmits_{0};
    std::atomic<std::uint64_t> acks_{0};
    std::atomic<std::int64_t> srtt_ns_{0};
    std::atomic<std::uint64_t> pkts_{0};
    std::atomic<std::uint32_t> next_message_{1};
    std::atomic<std::uint32_t> position_{0};
};
static_assert(sizeof(SharedSendProgress) == kCacheLine);

}  // namespace bowline::dataplane
