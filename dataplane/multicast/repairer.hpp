#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "dataplane/intrusive_queue.hpp"
#include "dataplane/multicast/context.hpp"
#include "dataplane/multicast/counters.hpp"
#include "dataplane/multicast/peer.hpp"
#include "dataplane/multicast/subscriber.hpp"
#include "protocol/multicast/repair_budget.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/header.hpp"

namespace bowline::dataplane::multicast {

/// Answers the requests of a worker's subscribers, within the budgets of repairs, and sends their probes. A packet that
/// several have asked for goes to the MulticastSender instead (R26, R27).
///
/// Thread: the worker's. Pure, and without heap.
class Repairer {
public:
    Repairer(MulticastContext& context, std::uint16_t worker, Counters& counters);

    /// Call when the subscriber's state has the report's ack. `end` is the channel's next packet.
    void on_report(protocol::Time now, Subscriber& subscriber, const protocol::wire::Segment& report, PacketNumber end);
    void probe(Subscriber& subscriber);

    [[nodiscard]] protocol::Time deadline() const { return due_at_; }
    /// Writes a repair or a probe.
    Outgoing write_next(protocol::Time now, std::span<std::byte> out);
    /// After write_next(): a subscriber that is stranded, or for which the MulticastSender has a repair. Else nullptr.
    [[nodiscard]] Subscriber* take_notable() { return notable_.empty() ? nullptr : &notable_.pop(); }

private:
    void queue(Subscriber& subscriber);
    /// Passes the requests that multicast has answered. Returns the next, unless the subscriber's window is full.
    std::optional<PacketNumber> next_request(protocol::Time now, Subscriber& subscriber);
    [[nodiscard]] protocol::Time free_at(protocol::Time now, const Subscriber& subscriber, PacketNumber packet);
    /// Returns 0 if nothing is to be sent by unicast.
    std::size_t repair(protocol::Time now, Subscriber& subscriber, PacketNumber packet, std::byte* out);
    void on_answered(protocol::Time now, Subscriber& subscriber, PacketNumber packet, RepairSerial serial);
    std::size_t write_probe(protocol::Time now, Subscriber& subscriber, std::byte* out);
    void write_header(const Subscriber& subscriber, PacketNumber packet, RepairSerial serial, std::byte* out) const;

    MulticastContext& context_;
    const std::uint16_t worker_;
    Counters& counters_;
    protocol::multicast::RepairBudget budget_;                     ///< for all subscribers of all workers together
    IntrusiveQueue<Subscriber, &Subscriber::in_repairs> waiting_;  ///< for a repair or a probe
    IntrusiveQueue<Subscriber, &Subscriber::notable> notable_;
    protocol::Time due_at_ = protocol::Time::never();  ///< nothing in `waiting_` is due before this
};

}  // namespace bowline::dataplane::multicast
