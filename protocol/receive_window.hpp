#pragma once

#include <bit>
#include <cstdint>
#include <span>

#include "protocol/check.hpp"
#include "protocol/inspector.hpp"
#include "protocol/mutant.hpp"
#include "protocol/seqno.hpp"

namespace bowline::protocol {

/// Tracks which packets of a stream are in the receive ring: all before rcv_nxt, plus any out-of-order ones after it.
///
/// Ring positions only increase. rcv_nxt is at next_position(), and a packet's position follows from its distance to
/// rcv_nxt. When a stream resumes at a later seqno (an abandoned gap, a new stream), rcv_nxt moves but the position
/// does not, so the ring has no holes. Unconsumed packets limit the free space.
///
/// Owner: the worker. Stores one bit per packet; the packets themselves are in the ring.
class ReceiveWindow {
public:
    /// `bits` has one bit per position. `capacity` is a power of two, at least 2; below 64 it uses one word.
    void attach(std::span<std::uint64_t> bits, std::uint32_t capacity) {
        BOWLINE_CHECK(std::has_single_bit(capacity) && capacity >= 2 && bits.size() * 64 >= capacity);
        bits_ = bits.data();
        capacity_ = capacity;
        mask_ = capacity - 1;
        for (std::uint64_t& word : bits) {
            word = 0;
        }
    }

    /// Moves to a new, zeroed bitmap whose capacity covers every held packet. Leaves the old bitmap zeroed.
    void move_to(std::span<std::uint64_t> bits, std::uint32_t capacity) {
        BOWLINE_CHECK(std::has_single_bit(capacity) && capacity >= 2 && bits.size() * 64 >= capacity);
        ReceiveWindow other = *this;
        other.bits_ = bits.data();
        other.capacity_ = capacity;
        other.mask_ = capacity - 1;
        drop_out_of_order([&](std::uint64_t position) { other.set(position); });
        *this = other;
    }

    [[nodiscard]] Seqno rcv_nxt() const { return rcv_nxt_; }
    [[nodiscard]] std::uint64_t next_position() const { return next_position_; }
    [[nodiscard]] std::uint32_t capacity() const { return capacity_; }
    [[nodiscard]] std::uint32_t out_of_order_pkts() const { return out_of_order_pkts_; }

    /// The highest seqno held out of order. Valid only while there is one.
    [[nodiscard]] Seqno last_held() const { return highest_; }

    /// How many packets fit from rcv_nxt on, given that everything before position `consumed` has been consumed.
    [[nodiscard]] std::uint32_t free_pkts(std::uint64_t consumed) const {
        return capacity_ - static_cast<std::uint32_t>(next_position_ - consumed);
    }

    enum class Place : std::uint8_t { in_order, out_of_order, duplicate, beyond };
    [[nodiscard]] Place place(Seqno seqno, std::uint64_t consumed) const {
        const std::int64_t distance = seqno.distance_from(rcv_nxt_);
        if (distance < 0) {
            return Place::duplicate;
        }
        if (distance >= (mutated("r10_no_window_bound") ? capacity_ : free_pkts(consumed))) {
            return Place::beyond;
        }
        if (distance == 0) [[likely]] {
            return Place::in_order;
        }
        return test(position(seqno)) ? Place::duplicate : Place::out_of_order;
    }
    [[nodiscard]] std::uint64_t position(Seqno seqno) const {
        return next_position_ + static_cast<std::uint64_t>(seqno.distance_from(rcv_nxt_));
    }

    /// Records that an out-of-order packet is in the ring.
    void hold(Seqno seqno) {
        set(position(seqno));
        ++out_of_order_pkts_;
        highest_ = out_of_order_pkts_ == 1 ? seqno : later(highest_, seqno);
    }
    /// Records that the packet at rcv_nxt is in the ring, and advances past it and any contiguous held packets.
    void advance() {
        step();
        while (out_of_order_pkts_ > 0 && test(next_position_)) {
            clear(next_position_);
            --out_of_order_pkts_;
            step();
        }
    }
    /// advance() if the packet behind that at rcv_nxt is not held.
    void step() {
        ++rcv_nxt_;
        ++next_position_;
    }
    /// step() for a packet that takes no place in the ring.
    void step_beside_ring() { ++rcv_nxt_; }
    /// Resumes at `seqno`. No out-of-order packets may be held.
    void jump(Seqno seqno) {
        BOWLINE_CHECK(out_of_order_pkts_ == 0);
        rcv_nxt_ = seqno;
    }

    /// Discards out-of-order packets, passing each position to `drop`.
    template <typename Drop>
    void drop_out_of_order(Drop&& drop) {
        for (std::uint64_t offset = 1; out_of_order_pkts_ > 0; ++offset) {
            BOWLINE_DCHECK(offset < capacity_);
            const std::uint64_t at = next_position_ + offset;
            if (test(at)) {
                clear(at);
                --out_of_order_pkts_;
                drop(at);
            }
        }
    }

    /// Encodes the held packets as SACK words: bit i of word w is rcv_nxt + 1 + 64 w + i. Returns the word count, at
    /// most out.size(), or 0 if nothing is held.
    std::size_t sack_words(std::span<std::uint64_t> out) const;

    void check_invariants() const;

private:
    friend struct bowline::Inspector;
    [[nodiscard]] bool test(std::uint64_t position) const {
        const std::uint64_t bit = position & mask_;
        return ((bits_[bit / 64] >> (bit % 64)) & 1U) != 0;
    }
    void set(std::uint64_t position) {
        const std::uint64_t bit = position & mask_;
        bits_[bit / 64] |= std::uint64_t{1} << (bit % 64);
    }
    void clear(std::uint64_t position) {
        const std::uint64_t bit = position & mask_;
        bits_[bit / 64] &= ~(std::uint64_t{1} << (bit % 64));
    }

    std::uint64_t* bits_ = nullptr;
    std::uint32_t capacity_ = 0;
    std::uint32_t out_of_order_pkts_ = 0;
    std::uint64_t mask_ = 0;
    Seqno rcv_nxt_;
    Seqno highest_;  ///< highest seqno held out of order
    std::uint64_t next_position_ = 0;
};

}  // namespace bowline::protocol
