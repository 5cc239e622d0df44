#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "dataplane/count.hpp"
#include "dataplane/ingest/datagram.hpp"
#include "dataplane/ingest/line_table.hpp"
#include "dataplane/port.hpp"
#include "dataplane/spsc_ring.hpp"
#include "dataplane/touch.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/udp_frame.hpp"

namespace bowline::dataplane::ingest {

/// Takes the datagrams of the ingests' lines from one worker to the owner thread. They stay in their packets, of which
/// the pool has enough for each inbox. So a flood takes no packet from the node's own traffic.
///
/// Thread: the worker's, unless noted. Pure; allocates only in the constructor.
class Inbox {
public:
    static constexpr std::uint32_t kPacketsLeast = 4096;

    struct Setup {
        std::span<const LineTable::Entry> entries;
        std::size_t lines = 0;
        std::atomic<std::uint8_t>* bell = nullptr;  ///< the owner looks into the inbox when `bell_bit` is set there
        std::uint8_t bell_bit = 0;
        /// Replaces the bell if the worker runs on the owner's thread, which saves two locked instructions.
        bool* has_arrivals = nullptr;
        bool has_stamps = false;  ///< the packets have their times of arrival
        /// The headers are made up, and the destination MAC ends in the line's segment. Otherwise that is the VLAN.
        bool is_on_sockets = false;
        std::uint32_t packets = kPacketsLeast;  ///< how many it holds, a power of two
    };

    explicit Inbox(const Setup& setup)
        : ring_(setup.packets), setup_(setup), table_(setup.entries), packets_(setup.packets), dropped_(setup.lines) {}

    /// LineTable::kNoLine if the datagram is of none. `mac`: the frame's destination.
    [[nodiscard]] std::uint16_t line_of(const protocol::wire::UdpFrame& frame, const std::byte* mac) const {
        return table_.find(frame.dst_ip(), frame.dst_port(),
                           setup_.is_on_sockets ? protocol::wire::load_be16(mac + 4) : frame.vlan,
                           [&] { return frame.src_ip(); });
    }
    /// How many more packets it takes before release_read().
    [[nodiscard]] std::size_t room() const { return full_at_ - ring_.pushed(); }
    void count_dropped(std::uint16_t line) { dropped_[line].add(); }
    /// Needs room(). The packet belongs to the inbox from now on. end_burst() must follow.
    template <Port P>
    void take(Packet* packet, protocol::Time now, std::span<const std::byte> bytes, std::uint16_t line,
              bool is_damaged) {
        ring_.push_with([&](Arrival& arrival, std::size_t index) {
            packets_[index] = packet;
            arrival.bytes = bytes.data();
            arrival.at = now;
            arrival.size = static_cast<std::uint32_t>(bytes.size());
            arrival.line = line;
            arrival.is_damaged = is_damaged;
            if constexpr (P::kTraits.keeps_arrivals) {
                arrival.stamp_ns = setup_.has_stamps ? P::arrival_ns(packet) : 0;
            } else {
                arrival.stamp_ns = 0;
            }
        });
    }
    /// Returns whether release_read() is worth a call, once no datagram waits for that.
    [[nodiscard]] bool end_burst() {
        *has_arrivals_ = true;
        return ring_.pushed() - released_ >= kReleasedTogether;
    }
    /// Frees the packets that the owner has read.
    template <Port P>
    void release_read(P& port) {
        release(port, ring_.pushed() + ring_.free() - ring_.capacity());
    }
    /// A dedicated worker calls this after each turn. True if the owner has to be woken.
    [[nodiscard]] bool announce() {
        if (!std::exchange(has_unannounced_, false)) {
            return false;
        }
        setup_.bell->fetch_or(setup_.bell_bit);
        return true;
    }
    [[nodiscard]] bool is_half_full() { return ring_.free() <= ring_.capacity() / 2; }
    /// What the next datagram will need; see touch().
    void touch_next() {
        touch(*this);
        touch(packets_[ring_.pushed() & (packets_.size() - 1)]);
        if (const Arrival* const next = ring_.try_claim()) {
            touch(*next);
        }
    }
    /// When the worker ends. The owner must not read any more.
    template <Port P>
    void release_all(P& port) {
        release(port, ring_.pushed());
    }

    /// The owner reads this. An arrival's bytes are valid until it is popped.
    [[nodiscard]] SpscRing<Arrival>& arrivals() { return ring_; }
    /// Any thread: the line's datagrams that have found the inbox full.
    [[nodiscard]] std::uint64_t dropped(std::size_t line) const { return dropped_[line].get(); }

private:
    static constexpr std::uint64_t kReleasedTogether = 16;

    template <Port P>
    [[gnu::noinline]] void release(P& port, std::uint64_t end) {
        full_at_ = end + ring_.capacity();
        while (released_ != end) {
            const std::uint64_t first = released_ & (ring_.capacity() - 1);
            const std::uint64_t count = std::min(end - released_, ring_.capacity() - first);
            port.free_bulk(&packets_[first], static_cast<std::uint32_t>(count));
            released_ += count;
        }
    }

    SpscRing<Arrival> ring_;
    const Setup setup_;  ///< its entries are not used after the constructor
    const LineTable table_;
    std::vector<Packet*> packets_;  ///< of the arrivals, until they are freed
    std::uint64_t released_ = 0;
    std::uint64_t full_at_ = ring_.capacity();  ///< `released_` plus the capacity
    bool has_unannounced_ = false;
    bool* const has_arrivals_ = setup_.has_arrivals != nullptr ? setup_.has_arrivals : &has_unannounced_;
    std::vector<Count> dropped_;
};

}  // namespace bowline::dataplane::ingest
