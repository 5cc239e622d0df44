#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "dataplane/count.hpp"
#include "protocol/packet.hpp"

namespace bowline::dataplane {

using protocol::Packet;

/// The device's or driver's verdict, if any, on a received packet's checksums.
enum class RxChecksum : std::uint8_t {
    unknown,  ///< unchecked: verify in software
    good,
    bad,
};

/// A received frame, from its Ethernet header on. Valid until the packet is freed.
struct RxFrame {
    std::byte* data;
    std::uint32_t length;  ///< bytes, without FCS
    RxChecksum ip_checksum;
    RxChecksum udp_checksum;
};

/// Headroom before payload() in a packet from alloc(), in bytes: Ethernet with VLAN (18), IPv6 (40), UDP (8), the
/// Bowline header (36), its extension (16), and slack for growth. A frame with Ethernet (14), IPv4 (20), UDP and
/// Bowline headers starts on a cache line, where drivers copy it faster. So does a frame with only an Ethernet header.
inline constexpr std::size_t kTxHeadroom = 142;

/// A port's failures, by cause. Written by the worker; any thread may read slightly stale values.
struct PortCounters {
    Count rx_chained;    ///< received packets that do not fit one buffer, dropped
    Count rx_short;      ///< received packets shorter than an Ethernet header, dropped
    Count alloc_failed;  ///< the pool was empty
};

/// One counter with the name that metrics and tools show.
struct NamedCounter {
    std::string_view name;
    Count PortCounters::*value;
};
inline constexpr NamedCounter kPortCounters[] = {
    {"port_rx_chained", &PortCounters::rx_chained},
    {"port_rx_short", &PortCounters::rx_short},
    {"port_alloc_failed", &PortCounters::alloc_failed},
};

/// What a port can do beyond the Port concept. Each ability names the functions that come with it.
struct PortTraits {
    bool cuts_short = false;           ///< was_cut_short()
    bool tells_of_packets = false;     ///< has_packet()
    bool stamps_packets = false;       ///< has_timestamps(), waited_ns(packet)
    bool keeps_arrivals = false;       ///< arrival_ns(packet), set_arrival(packet, ns)
    bool allocates_slowly = false;     ///< alloc() is worth doing ahead of time
    bool allocates_ahead = false;      ///< allocate_ahead()
    bool unrefs_unshared = false;      ///< unref_unshared(packet)
    bool prefetches_device = false;    ///< prefetch_device()
    bool calls_kernel = false;         ///< each tx_burst() may be a system call
    bool has_logs = false;             ///< what HostPort has for the logs of neighbours
    std::uint32_t in_place_bytes = 0;  ///< send_in_place(peer, length, write), for packets up to this long

    /// For a port that wraps another: its abilities and `more`.
    [[nodiscard]] constexpr PortTraits with(const PortTraits& more) const {
        return {.cuts_short = cuts_short || more.cuts_short,
                .tells_of_packets = tells_of_packets || more.tells_of_packets,
                .stamps_packets = stamps_packets || more.stamps_packets,
                .keeps_arrivals = keeps_arrivals || more.keeps_arrivals,
                .allocates_slowly = allocates_slowly || more.allocates_slowly,
                .allocates_ahead = allocates_ahead || more.allocates_ahead,
                .unrefs_unshared = unrefs_unshared || more.unrefs_unshared,
                .prefetches_device = prefetches_device || more.prefetches_device,
                .calls_kernel = calls_kernel || more.calls_kernel,
                .has_logs = has_logs || more.has_logs,
                .in_place_bytes = std::max(in_place_bytes, more.in_place_bytes)};
    }
};

/// The hot half of a transport (transport.hpp has the cold one).
///
/// The worker's interface to a device queue pair and its packet pool. Each port belongs to one worker thread.
///
/// Only that thread calls these functions. None blocks or allocates from the heap.
template <typename P>
concept Port = requires(P& port, const P& cport, Packet* packet, Packet** packets, std::uint16_t count,
                        std::uint32_t bytes) {
    { P::kTraits } -> std::same_as<const PortTraits&>;
    // Takes up to `count` received packets; the caller owns them and must free each.
    { port.rx_burst(packets, count) } -> std::same_as<std::uint16_t>;
    // Passes packets to the device, which drops one reference to each accepted packet on completion. Returns the number
    // accepted, from the front; the caller keeps its references to the rest. `count` is never 0: the memif driver of
    // DPDK 24.11 reads the first packet unasked.
    { port.tx_burst(packets, count) } -> std::same_as<std::uint16_t>;
    // A packet with one reference and empty payload, or nullptr when the pool is empty.
    { port.alloc() } -> std::same_as<Packet*>;
    // Drops one reference; the buffer returns to the pool with the last.
    {port.free(packet)};
    {port.free_bulk(packets, bytes)};
    // Adds a reference, so that the send window and the device can both hold a packet.
    {port.ref(packet)};
    // True when the caller's reference is the only one: the device is done with it and its bytes may be rewritten.
    { port.exclusive(packet) } -> std::same_as<bool>;
    // The received frame.
    { port.rx_frame(packet) } -> std::same_as<RxFrame>;
    // The start of the payload in a packet from alloc(). The caller may write kTxHeadroom bytes before it and
    // payload_capacity() bytes from it.
    { port.payload(packet) } -> std::same_as<std::byte*>;
    { cport.payload_capacity() } -> std::same_as<std::uint32_t>;
    // Sets the range to send: `header_bytes` before payload() and `payload_bytes` from it. May be repeated with other
    // sizes while the packet is exclusive.
    {port.seal(packet, bytes, bytes)};
    // As seal(), and asks the device to fill in the UDP checksum; only when checksum_offload() is true. The
    // pseudo-header sum is already in the UDP checksum field; header lengths as given.
    {port.seal_with_checksum(packet, bytes, bytes)};
    { cport.checksum_offload() } -> std::same_as<bool>;
};

/// Whether the latest rx_burst() stopped at a limit of the port's own. Packets may then be waiting, though it returned
/// fewer than were asked for.
template <Port P>
[[nodiscard]] bool was_cut_short(const P& port) {
    if constexpr (P::kTraits.cuts_short) {
        return port.was_cut_short();
    } else {
        return false;
    }
}

/// Whether the port's alloc() would succeed.
template <Port P>
[[nodiscard]] bool has_packet(P& port) {
    if constexpr (P::kTraits.tells_of_packets) {
        return port.has_packet();
    } else {
        Packet* const packet = port.alloc();
        if (packet != nullptr) {
            port.free(packet);
        }
        return packet != nullptr;
    }
}

}  // namespace bowline::dataplane
