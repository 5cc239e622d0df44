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

/// How a worker treats the slots that have no peer.
struct SparePeers {
    bool are_awaited = false;    ///< they take messages from the start, as the peers of a static view do
    bool defer_buffers = false;  ///< each needs Peer::reserve_buffers() before it is used
};

/// A worker's start-up configuration.
struct WorkerConfig {
    protocol::Settings settings;
    std::uint16_t peers = 0;        ///< the node's total, over all workers
    std::uint16_t spare_peers = 0;  ///< unassigned indices at the end of `peers` (Command::adopt)
    SparePeers spares{};
    std::uint16_t workers = 1;                       ///< workers sharing the device; see Spread
    std::uint16_t number = 0;                        ///< this worker's index, from 0
    std::uint64_t incarnation = 0;                   ///< identifies this process
    protocol::wire::Ipv4Address ip;                  ///< local address; 0.0.0.0: none, unless `takes_any_ip`
    std::optional<protocol::wire::IpAddress> ip6{};  ///< `::` takes any
    std::uint16_t udp_port = 0;
    std::uint16_t vlan = protocol::wire::kNoVlan;  ///< the only VLAN accepted
    bool write_checksums = true;                   ///< UDP: false only where processes share memory
    bool verify_checksums = true;
    bool short_cuts = true;      ///< the switch for all shortcuts, also those of topics. Tests compare both ways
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

/// A worker's counters other than its streams', each with its meaning for docs/reference/COUNTERS.md. Every refusal has
/// a counter here (R10).
#define BOWLINE_WORKER_COUNTERS(COUNTER)                                                                              \
    COUNTER(rx_packets, "Frames received from the device.")                                                           \
    COUNTER(tx_packets, "Frames handed to the device.")                                                               \
    COUNTER(rx_other_address, "UDP datagrams for another address or port.")                                           \
    COUNTER(rx_wrong_vlan, "Frames of another VLAN.")                                                                 \
    COUNTER(rx_unknown_tag, "Packets whose tag belongs to no association, for example after a restart.")              \
    COUNTER(rx_ack_packets, "ACK packets received.")                                                                  \
    COUNTER(rx_unexpected, "Packets of a type that is not expected in the current state.")                            \
    COUNTER(notices_refused, "Packets dropped because the control thread did not keep up.")                           \
    COUNTER(no_packet, "Transmissions postponed because the packet pool was empty.")                                  \
    COUNTER(rx_no_room, "Data packets dropped to protect other peers' share of the pool; they are retransmitted.")    \
    COUNTER(windows_short,                                                                                            \
            "Times a peer needed a full window while other peers were using all of them; see `active_peers`.")        \
    COUNTER(events_full,                                                                                              \
            "Times the worker postponed an action because the application had not yet polled a peer's events.")       \
    COUNTER(tx_refused, "Times the device accepted fewer packets than it was offered. The rest are offered again.")   \
    COUNTER(tx_dropped, "Acknowledgements and control packets dropped because the device had no room.")               \
    COUNTER(turns, "Iterations of the worker's loop. Idle polls in inline mode do not count.")                        \
    COUNTER(excluded_data, "Data packets rejected because their sender is not in the view.")                          \
    COUNTER(need_first_sent,                                                                                          \
            "NEED_FIRST packets sent because data arrived for a connection that is not open on this node.")           \
    COUNTER(need_first_received, "NEED_FIRST packets received for the current connection.")                           \
    COUNTER(need_first_stale, "NEED_FIRST packets received for another connection.")                                  \
    COUNTER(asks_suppressed, "NEED_FIRST and CLOSE packets suppressed because one had just been sent.")               \
    COUNTER(rotations, "Times a stream switched to a new connection id within an association.")                       \
    COUNTER(closes_sent, "CLOSE packets sent.")                                                                       \
    COUNTER(closes_received, "CLOSE packets received.")                                                               \
    COUNTER(closes_stale, "CLOSE packets for connections that had already ended.")                                    \
    COUNTER(forgotten_clean, "Times this node discarded the state of a peer's stream without losing messages.")       \
    COUNTER(forgotten_dirty,                                                                                          \
            "Times this node discarded the state of a peer's stream without knowing where the stream ended.")         \
    COUNTER(expects_over_live, "Times a new association was assigned a slot that the previous one was still using.")  \
    COUNTER(messages_withdrawn, "Messages that the application withdrew before they were transmitted.")               \
    COUNTER(messages_expired, "Messages withdrawn because they were not transmitted within `expire_after`.")          \
    COUNTER(log_refusals,                                                                                             \
            "Times a local peer did not accept messages from the shared-memory log, so they were sent as packets.")   \
    COUNTER(peer_slots_freed, "Times the slot of a departed peer was freed for another peer.")                        \
    COUNTER(rx_authentic, "Protected packets that passed authentication.")                                            \
    COUNTER(rx_forged, "Protected packets with a wrong authentication tag. They were forged, or damaged in transit.") \
    COUNTER(rx_replayed, "Protected packets whose counter was already used, or is too old for the replay check.")     \
    COUNTER(rx_unknown_key, "Protected packets of a session that this node does not have.")                           \
    COUNTER(rx_unprotected, "Unprotected datagrams dropped because this node has security on.")                       \
    COUNTER(tx_no_key, "Packets dropped because there was no secure session. Data packets are retransmitted later.")

struct WorkerCounters {
#define BOWLINE_FIELD(name, meaning) std::uint64_t name = 0;
    BOWLINE_WORKER_COUNTERS(BOWLINE_FIELD)
#undef BOWLINE_FIELD
};

}  // namespace bowline::dataplane
