#pragma once

#include <cstdint>
#include <optional>

#include "protocol/settings.hpp"
#include "protocol/wire/address.hpp"
#include "protocol/wire/ethernet.hpp"

namespace bowline::dataplane {

/// Size in packets of both the window and the queue for a node's messages to itself (smaller if the peers' are).
inline constexpr std::uint32_t kOwnWindow = 64;
/// Maximum pool packets used for messages to self: the queue, the ring and the packet being filled.
inline constexpr std::uint32_t kOwnPackets = 2 * kOwnWindow + 2;

/// A worker's start-up configuration.
struct WorkerConfig {
    protocol::Settings settings;
    std::uint16_t peers = 0;          ///< the node's total, over all workers
    std::uint16_t spare_peers = 0;    ///< unassigned indices at the end of `peers` (Command::adopt)
    bool awaits_spare_peers = false;  ///< they take messages from the start, as the peers of a static view do
    std::uint16_t workers = 1;        ///< workers sharing the device; see Spread
    std::uint16_t number = 0;         ///< this worker's index, from 0
    std::uint64_t incarnation = 0;    ///< identifies this process
    protocol::wire::Ipv4Address ip;   ///< local address; 0.0.0.0: none, unless `takes_any_ip`
    std::optional<protocol::wire::IpAddress> ip6{};  ///< `::` takes any
    std::uint16_t udp_port = 0;
    std::uint16_t vlan = protocol::wire::kNoVlan;  ///< the only VLAN accepted
    bool write_checksums = true;                   ///< UDP: false only where processes share memory
    bool verify_checksums = true;
    bool short_cuts = true;      ///< worker/fast_path.hpp; same outcome if off (tests and simulation compare)
    bool arrival_times = false;  ///< received packets have one, which multicast passes on with its copies
    std::uint16_t packet_bytes_max = 1472;            ///< the device's largest UDP payload, less any trailer
    std::uint32_t data_packets_max = 4096;            ///< pool budget for data; leaves some for acks and control
    std::uint32_t received_packets_max = UINT32_MAX;  ///< pool budget for receive rings
    std::uint32_t topic_packets_max = 2048;           ///< pool budget for topics, in each direction
    std::uint32_t lent_to_topics = 0;                 ///< what data_packets_max loses once topics are used
    std::uint16_t full_windows = 64;                  ///< per direction, for peers that need one concurrently
    bool readies_windows = true;                      ///< false: none of them costs memory before it is used
    bool takes_any_ip = false;                        ///< any IPv4 destination is ours
    std::uint32_t log_segments = 192;                 ///< for all of this worker's logs beyond their own

    /// An unspecified address is a wildcard for its family.
    void add_address(protocol::wire::IpAddress address) {
        if (address.is_v6()) {
            ip6 = address;
        } else {
            ip = address.v4();
            takes_any_ip = address.is_unspecified();
        }
    }
    [[nodiscard]] bool has_address(const protocol::wire::IpAddress& address) const {
        return address.is_v6() ? address == ip6 || (ip6 && ip6->is_unspecified())
                               : (address.v4() == ip && ip.value != 0) || takes_any_ip;
    }
    /// Like `ip6`.
    [[nodiscard]] std::optional<protocol::wire::Ipv4Address> ip4() const {
        return ip.value != 0 || takes_any_ip ? std::optional(ip) : std::nullopt;
    }
};

/// A worker's counters other than its streams'. Every refusal has a counter here (R10).
struct WorkerCounters {
    std::uint64_t rx_packets = 0;
    std::uint64_t tx_packets = 0;
    std::uint64_t rx_other_address = 0;  ///< UDP for another address or port
    std::uint64_t rx_wrong_vlan = 0;
    std::uint64_t rx_unknown_tag = 0;
    std::uint64_t rx_ack_only = 0;      ///< packets of type ACK
    std::uint64_t rx_unexpected = 0;    ///< packet types that do not apply in this state
    std::uint64_t notices_refused = 0;  ///< control did not keep up; the packet was dropped
    std::uint64_t no_packet = 0;        ///< the pool was empty: sent later
    std::uint64_t rx_no_room = 0;       ///< data that would displace other peers'; it is retransmitted
    std::uint64_t windows_short = 0;    ///< a full window was needed and all were lent
    std::uint64_t events_full = 0;      ///< an association waits for the application to take its events
    std::uint64_t tx_refused = 0;       ///< the device took fewer than offered: retried
    std::uint64_t tx_dropped = 0;       ///< acks and control packets for which the device had no room
    std::uint64_t turns = 0;
    std::uint64_t excluded_data = 0;        ///< data from a peer out of view: not admitted, CLOSE sent
    std::uint64_t need_first_sent = 0;      ///< data had no window: the sender was asked where to start
    std::uint64_t need_first_received = 0;  ///< for our current connection
    std::uint64_t need_first_stale = 0;     ///< for another connection
    std::uint64_t asks_suppressed = 0;      ///< NEED_FIRST and CLOSE suppressed by the rate limit
    std::uint64_t rotations = 0;            ///< new conn-ids within the same association
    std::uint64_t closes_sent = 0;
    std::uint64_t closes_received = 0;
    std::uint64_t closes_stale = 0;        ///< CLOSEs for connections that have ended
    std::uint64_t forgotten_clean = 0;     ///< peer streams forgotten without loss
    std::uint64_t forgotten_dirty = 0;     ///< peer streams forgotten with their end unknown
    std::uint64_t expects_over_live = 0;   ///< associations expected in a slot that is in use
    std::uint64_t messages_withdrawn = 0;  ///< by a call
    std::uint64_t messages_expired = 0;    ///< by `expire_after`
    std::uint64_t log_refusals = 0;        ///< a neighbour passed over records, which then left as packets
    // With security on; see worker/envelopes.hpp.
    std::uint64_t rx_authentic = 0;
    std::uint64_t rx_forged = 0;
    std::uint64_t rx_replayed = 0;
    std::uint64_t rx_unknown_key = 0;
    std::uint64_t rx_unprotected = 0;
    std::uint64_t tx_no_key = 0;
};

}  // namespace bowline::dataplane
