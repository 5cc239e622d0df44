#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "dataplane/control_messages.hpp"
#include "dataplane/count.hpp"
#include "dataplane/multicast/counters.hpp"
#include "dataplane/multicast/delivery_queue.hpp"
#include "dataplane/multicast/receiver.hpp"
#include "dataplane/multicast/subscriber.hpp"
#include "dataplane/multicast/topic_table.hpp"
#include "protocol/multicast/pace.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/header.hpp"

namespace bowline::dataplane::multicast {

/// The multicast state for one peer, in both directions. The application's thread creates it.
struct MulticastPeer {
    MulticastPeer(PeerIndex index, std::size_t packet_bytes, std::size_t window_pkts,
                  protocol::multicast::Pace repair_pace)
        : peer(index),
          window(std::max(static_cast<PacketNumber>(window_pkts), protocol::multicast::kWindow)),
          queue(packet_bytes, window_pkts),
          repair_budget(repair_pace),
          receivers(MulticastReceiver::storage_bytes(queue.capacity())) {}
    [[nodiscard]] bool has_memory() const {
        return queue.has_memory() && subscribers.has_memory() && receivers.has_memory();
    }

    [[nodiscard]] protocol::wire::Header address(protocol::wire::Header header) const {
        header.slot = slot;
        header.tag = tag;
        return header;
    }

    /// A single slow answer to a probe shows only that the peer has paused.
    [[nodiscard]] protocol::Duration probe_rtt() const { return std::min(probe_rtts[0], probe_rtts[1]); }

    /// The peer's worker, when the index has gone to another name.
    void forget_repairs() {
        repair_rtt = min_rtt = {};
        probe_rtts = {};
        for (Count& count : repairs) {
            count.add(0 - count.get());
        }
    }

    const PeerIndex peer;
    const PacketNumber window;  ///< the most that this node grants beyond the packet that it needs next
    DeliveryQueue queue;

    // — the peer's worker writes, any thread reads; by topic —
    std::array<std::atomic<Way>, protocol::topics::kTopicsMax> ways_out{};  ///< this node's topics
    std::array<std::atomic<Way>, protocol::topics::kTopicsMax> ways_in{};   ///< the peer's topics
    std::array<Count, protocol::topics::kTopicsMax> repairs{};              ///< repairs sent

    // — the peer's worker —
    bool is_up = false;
    std::uint16_t slot = 0;
    std::uint32_t tag = 0;
    std::uint64_t stream_position = 0;        ///< how far the peer's stream has been searched for `cast` and `uncast`
    protocol::multicast::Pace repair_budget;  ///< limits the repairs of scattered losses that are sent to the peer
    protocol::Duration repair_rtt;            ///< the smoothed time from a NAK to the peer's repair
    protocol::Duration min_rtt;               ///< of the peer's stream
    std::array<protocol::Duration, 2> probe_rtts{};  ///< of the last two probes that were timed
    TopicTable<Subscriber> subscribers;
    TopicTable<MulticastReceiver> receivers;
};

/// A packet that has been written.
struct Outgoing {
    PeerIndex peer = kNoPeer;  ///< kNoPeer: the packet goes to a multicast group
    std::size_t bytes = 0;     ///< 0: nothing was written
};

}  // namespace bowline::dataplane::multicast
