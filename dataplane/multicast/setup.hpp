#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/multicast/packets.hpp"
#include "protocol/multicast/prefix.hpp"
#include "protocol/mutant.hpp"
#include "protocol/settings.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/address.hpp"
#include "protocol/wire/ethernet.hpp"
#include "protocol/wire/group.hpp"

namespace bowline::dataplane::multicast {

/// A node with security uses only unicast, because every owner of a shared group key could forge packets (R25).
[[nodiscard]] inline bool is_allowed_with(protocol::Security security) {
    return security == protocol::Security::none || protocol::mutated("r25_casts_with_keys");
}

/// How a node uses multicast. Constant.
struct Setup {
    struct Line {
        protocol::multicast::Prefix groups;
        protocol::wire::IpAddress own_ip;  ///< in the address family of `groups`
        std::uint16_t vlan = protocol::wire::kNoVlan;
    };

    [[nodiscard]] protocol::wire::Group group_of(std::size_t line, std::string_view topic) const {
        return {lines[line].groups.group_of(cluster, topic), port, lines[line].vlan};
    }
    /// How many full packets leave in that time at `rate`.
    [[nodiscard]] protocol::multicast::PacketNumber packets_in(protocol::Duration time) const {
        const double packets =
            static_cast<double>(time.ns()) * static_cast<double>(rate) / (1e9 * static_cast<double>(packet_bytes));
        return static_cast<protocol::multicast::PacketNumber>(
            std::min(packets, static_cast<double>(protocol::multicast::kHistoryMax)));
    }

    std::vector<Line> lines;  ///< A, and perhaps B
    std::string cluster;
    std::uint64_t source = 0;  ///< random, and not 0
    std::uint16_t port = 0;    ///< the UDP port of the multicast groups
    std::uint16_t own_port = 0;
    std::uint8_t ttl = 1;
    std::uint64_t rate = 0;        ///< bytes a second on each line, for all topics together; not 0
    std::size_t packet_bytes = 0;  ///< the UDP payload of a full packet; a peer with a lower limit gets unicast
    std::size_t window_pkts = 0;   ///< the node's `window`
    /// The application's thread calls these once per subscribed topic, so it may join one group several times.
    std::function<void(const protocol::wire::Group&)> join;
    std::function<void(const protocol::wire::Group&)> leave;
};

}  // namespace bowline::dataplane::multicast
