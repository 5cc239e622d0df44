#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "dataplane/intrusive_queue.hpp"
#include "dataplane/multicast/context.hpp"
#include "dataplane/multicast/counters.hpp"
#include "dataplane/multicast/peer.hpp"
#include "dataplane/multicast/receiver.hpp"
#include "dataplane/topics/mailbox.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/header.hpp"

namespace bowline::dataplane::multicast {

/// Passes each multicast packet to the MulticastReceiver for its source and topic (R25), and runs their timers.
///
/// Thread: the worker's. Pure, and without heap.
class PacketDispatcher {
public:
    PacketDispatcher(MulticastContext& context, std::uint16_t worker, Counters& counters)
        : context_(context), worker_(worker), counters_(counters) {}

    /// Sets the source from which a topic is accepted. It is 0 if this node no longer reads the topic.
    void set_source(MulticastPeer& remote, TopicId topic, std::uint64_t source);
    /// Call when the peer goes up or down. `is_same` is false for a new stream, which resets the peer's receivers.
    void on_liveness(protocol::Time now, MulticastPeer& remote, bool is_same);
    /// Handles the frames `cast` and `uncast` that the peer's stream has received since the last call.
    void scan_stream(protocol::Time now, MulticastPeer& remote, const topics::Mailbox& mailbox);

    /// Handles a multicast datagram. Returns its publisher if the application now has new packets to read.
    std::optional<PeerIndex> on_datagram(protocol::Time now, std::span<const std::byte> payload);
    /// Call before on_datagram() if the node keeps times of arrival.
    void set_arrival(std::span<const std::byte> payload, std::int64_t ns);
    /// Handles a repair or a probe. Returns true if the application now has new packets to read.
    bool on_repair(protocol::Time now, MulticastPeer& remote, const protocol::wire::Segment& segment) {
        return receive(now, remote, MulticastReceiver::kByUnicast, segment);
    }

    /// Writes a report.
    Outgoing write_next(protocol::Time now, std::span<std::byte> out);
    [[nodiscard]] protocol::Time deadline() const { return due_.empty() ? deadline_ : protocol::Time(); }
    void check_invariants() const;

private:
    bool receive(protocol::Time now, MulticastPeer& remote, std::size_t line, const protocol::wire::Segment& segment);
    void arm(protocol::Time now, MulticastReceiver& receiver);

    MulticastContext& context_;
    const std::uint16_t worker_;
    Counters& counters_;
    IntrusiveQueue<MulticastReceiver, &MulticastReceiver::due> due_;
    IntrusiveQueue<MulticastReceiver, &MulticastReceiver::timed> timed_;
    protocol::Time deadline_ = protocol::Time::never();  ///< no receiver in `timed_` is due before this
};

}  // namespace bowline::dataplane::multicast
