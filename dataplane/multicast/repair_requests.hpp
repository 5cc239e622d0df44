#pragma once

#include <bitset>
#include <cstdint>
#include <optional>

#include "protocol/multicast/packets.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane::multicast {

/// The packets that one subscriber has asked for, and the repairs that are under way to it.
///
/// A subscriber repeats its requests by a timer, which a long path or a queue makes expire too early. So a repeated
/// request counts only once the repair is known or likely to be lost (R27). To need no record for each packet, repairs
/// under way are kept in two batches. A batch ends when the subscriber echoes the serial of its last repair.
///
/// Thread: the worker's. Pure.
class RepairRequests {
public:
    using PacketNumber = protocol::multicast::PacketNumber;
    using Serial = protocol::multicast::RepairSerial;
    /// Requests count for this many packets from the subscriber's ack on.
    static constexpr PacketNumber kSpan = protocol::multicast::kHistory;

    /// Call for each report, before ask(). `rtt` is the least that a repair and its acknowledgement take.
    void on_report(protocol::Time now, PacketNumber acked, Serial echo, protocol::Duration rtt);
    /// `packet` lies within the span. Returns false if its repair is planned already, or may still arrive.
    bool ask(protocol::Time now, PacketNumber packet, protocol::Duration rtt);
    /// The oldest packet that waits for its repair.
    [[nodiscard]] std::optional<PacketNumber> next();
    /// `packet` is next().
    void on_sent(protocol::Time now, PacketNumber packet, Serial serial);
    [[nodiscard]] PacketNumber in_flight() const { return older_.count + newer_.count; }
    /// Whether all that was asked for is acknowledged. A report without requests then needs no on_report().
    [[nodiscard]] bool is_idle() const { return end_ <= acked_; }
    void check_invariants() const;

private:
    using Bits = std::bitset<kSpan>;  ///< by packet number modulo kSpan
    struct Batch {
        Bits packets;
        PacketNumber count = 0;
        Serial serial = 0;  ///< the latest
        protocol::Time sent_at;
    };

    static bool take(Batch& batch, PacketNumber packet);

    PacketNumber acked_ = 0;
    PacketNumber first_ = 0;  ///< no earlier packet is in `wanted_`
    PacketNumber end_ = 0;    ///< no packet from here on is in any set
    protocol::Time acked_at_;
    Bits wanted_;
    Batch older_;
    Batch newer_;
};

}  // namespace bowline::dataplane::multicast
