#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <span>

#include "protocol/check.hpp"
#include "protocol/packet.hpp"
#include "protocol/seqno.hpp"
#include "protocol/time.hpp"

namespace bowline::protocol {

/// A packet's state from when it is sealed until it is cumulatively acknowledged.
struct SentPacket {
    enum class State : std::uint8_t {
        queued,     ///< sealed, not yet sent
        in_flight,  ///< sent, not yet acknowledged
        sacked,     ///< held out of order; kept because the receiver may still drop it (R5)
        lost,       ///< awaiting retransmission
    };

    Packet* packet = nullptr;
    Time sent_at;                     ///< latest transmission; until the first, when the packet was started
    std::uint64_t next_message = 0;   ///< an ack for this packet covers all messages before this one
    std::uint16_t payload_bytes = 0;  ///< total size of the frames
    State state = State::queued;
    bool boundary = false;            ///< the first frame starts a message
    std::uint16_t transmissions = 0;  ///< 1: never retransmitted; wraps to 2
    bool in_lost_queue = false;       ///< has an entry (at most one) in LossDetector's queue, in any state

    void count_transmission() {
        transmissions = static_cast<std::uint16_t>(transmissions == 0xFFFF ? 2 : transmissions + 1);
    }
};
static_assert(sizeof(SentPacket) == 32);

/// The sender's outstanding packets: [una, nxt) are sent but not cumulatively acknowledged, [nxt, end) are queued. A
/// ring over caller-provided storage; bookkeeping only, no policy.
class SendWindow {
public:
    /// `storage` must have a power-of-two size and outlive the window.
    void attach(std::span<SentPacket> storage, Seqno first) {
        BOWLINE_CHECK(std::has_single_bit(storage.size()));
        entries_ = storage.data();
        mask_ = storage.size() - 1;
        una_ = nxt_ = end_ = first;
    }
    /// Moves to new storage, whose size must be a power of two and fit the current entries.
    void move_to(std::span<SentPacket> storage) {
        BOWLINE_CHECK(std::has_single_bit(storage.size()) && storage.size() >= size());
        const std::uint64_t mask = storage.size() - 1;
        for (Seqno seqno = una_; seqno.before(end_); ++seqno) {
            storage[seqno.value() & mask] = at(seqno);
        }
        entries_ = storage.data();
        mask_ = mask;
    }

    [[nodiscard]] Seqno una() const { return una_; }
    [[nodiscard]] Seqno nxt() const { return nxt_; }
    [[nodiscard]] Seqno end() const { return end_; }
    [[nodiscard]] std::uint64_t unacked_pkts() const { return nxt_.value() - una_.value(); }
    [[nodiscard]] std::uint64_t queued_pkts() const { return end_.value() - nxt_.value(); }
    [[nodiscard]] std::uint64_t size() const { return end_.value() - una_.value(); }
    [[nodiscard]] std::uint64_t capacity() const { return mask_ + 1; }
    [[nodiscard]] bool full() const { return size() > mask_; }

    [[nodiscard]] SentPacket& at(Seqno seqno) { return entries_[seqno.value() & mask_]; }
    [[nodiscard]] const SentPacket& at(Seqno seqno) const { return entries_[seqno.value() & mask_]; }

    /// Queues a packet. Returns false if the window is full.
    [[nodiscard]] bool push(const SentPacket& packet) {
        if (full()) {
            return false;
        }
        // Field by field: GCC copies the whole through the stack, with wide loads that wait for the narrow stores.
        at(end_) = {.packet = packet.packet,
                    .sent_at = packet.sent_at,
                    .next_message = packet.next_message,
                    .payload_bytes = packet.payload_bytes,
                    .state = packet.state,
                    .boundary = packet.boundary,
                    .transmissions = packet.transmissions};
        ++end_;
        return true;
    }
    /// push() plus sent_one(), of an entry that the caller fills. Nothing may be queued, and there must be room.
    SentPacket& push_sent() {
        BOWLINE_DCHECK(nxt_ == end_ && !full());
        SentPacket& entry = at(nxt_);
        end_ = ++nxt_;
        return entry;
    }
    /// Queues a packet as `seqno`, ahead of those that are queued from there on. There must be room.
    void insert(Seqno seqno, const SentPacket& packet) {
        BOWLINE_CHECK(!full() && !seqno.before(nxt_) && !seqno.after(end_));
        for (Seqno to = end_; to != seqno; to = to - 1) {
            at(to) = at(to - 1);
        }
        at(seqno) = packet;
        ++end_;
    }
    /// Gives each packet the next seqno. None of them may have been sent.
    void renumber() {
        BOWLINE_CHECK(una_ == nxt_);
        if (full()) {
            std::rotate(entries_, entries_ + mask_, entries_ + mask_ + 1);
            ++end_;
        } else {
            insert(nxt_, {});
        }
        una_ = ++nxt_;
    }
    /// Marks the first queued packet as sent.
    void sent_one() {
        BOWLINE_DCHECK(nxt_.before(end_));
        ++nxt_;
    }
    /// Removes the entries before `seqno`. The caller has already taken their packets.
    void advance(Seqno seqno) {
        BOWLINE_DCHECK(!seqno.before(una_) && !seqno.after(end_));
        una_ = seqno;
        nxt_ = later(nxt_, seqno);
    }
    /// advance() over packets that were all sent.
    void acknowledge(Seqno seqno) {
        BOWLINE_DCHECK(!seqno.before(una_) && !seqno.after(nxt_));
        una_ = seqno;
    }
    /// Resumes at `seqno`. The window must be empty.
    void jump(Seqno seqno) {
        BOWLINE_CHECK(size() == 0);
        una_ = nxt_ = end_ = seqno;
    }

private:
    SentPacket* entries_ = nullptr;
    std::uint64_t mask_ = 0;
    Seqno una_;
    Seqno nxt_;
    Seqno end_;
};

}  // namespace bowline::protocol
