#pragma once

#include <cstdint>

#include "bench/tick_to_trade/feed.hpp"
#include "os/cycle_clock.hpp"
#include "protocol/packet.hpp"
#include "protocol/wire/group.hpp"
#include "protocol/wire/header_template.hpp"

namespace bowline::bench {

/// Where an exchange's frames come from.
struct FeedSource {
    protocol::wire::MacAddress mac;
    protocol::wire::IpAddress ip;  ///< IPv4
    std::uint16_t vlan = protocol::wire::kNoVlan;
};

/// Transmits ticks as multicast frames on a dataplane::Port. Their TTL is 1, so that no router passes them on.
template <typename Port>
class FeedSender {
public:
    FeedSender(Port& port, const FeedSource& source) : port_(port), source_(source) {}

    /// Returns the clock's ticks at which the finished frame went to the device, or 0 if that had no room.
    std::uint64_t try_send(Tick tick, FeedLine line, const os::CycleClock& clock) {
        protocol::Packet* packet = port_.alloc();
        if (packet == nullptr) {
            return 0;
        }
        const protocol::wire::HeaderTemplate headers(protocol::wire::endpoints_to_group(
            source_.mac, {source_.ip, kFeedPort}, {group_of(tick.feed, line), kFeedPort, source_.vlan}, 1));
        std::byte* const datagram = port_.payload(packet);
        write_tick(datagram, tick);
        headers.write(datagram, kTickBytes);
        headers.fill_udp_checksum(datagram, kTickBytes);
        port_.seal(packet, static_cast<std::uint32_t>(headers.size()), kTickBytes);
        const std::uint64_t now = clock.ticks_after_reading();
        if (port_.tx_burst(&packet, 1) == 1) {
            return now;
        }
        port_.free(packet);
        return 0;
    }

private:
    Port& port_;
    FeedSource source_;
};

}  // namespace bowline::bench
