#pragma once

#include <cstdint>

#include "dataplane/device/device_spec.hpp"

/// How many packets a device keeps in its rings. The pool, and DPDK's memory, need room for them. Any thread.
namespace bowline::dataplane {

/// The size of a ring, unless the node has live ingests or sets `rx_descriptors`.
inline constexpr std::uint32_t kUsualDescriptors = 2048;
/// DPDK counts descriptors in 16 bits.
inline constexpr std::uint32_t kDriverDescriptorsMost = 32'768;

/// The longest receive queue that this kind of device can be asked for. A card's driver may allow less.
[[nodiscard]] std::uint32_t rx_descriptors_most(const DeviceSpec& spec);

/// The receive queues of an interface on which `af_xdp` listens: all of them, unless its options choose some.
struct XdpQueues {
    static constexpr std::uint32_t kQueuesMost = 1024;
    /// Beyond that, the card's rings would take more memory than zero-copy mode is worth.
    static constexpr std::uint32_t kCardPacketsMost = 32'768;

    std::uint32_t first = 0;
    std::uint32_t count = 1;
    std::uint32_t card_ring = 0;  ///< each one's descriptors in the card, which zero-copy mode fills from the pool
    bool must_copy = false;

    static XdpQueues of(const DeviceSpec& spec, std::uint16_t workers);
    /// The size of each queue's receive ring. The more queues share the traffic, the shorter their rings are.
    [[nodiscard]] std::uint32_t ring_packets(std::uint32_t descriptors) const;
    /// What each queue has beyond that. In zero-copy mode the kernel's own traffic arrives in our buffers too, so the
    /// card's ring must stay full while the application does not poll.
    [[nodiscard]] std::uint32_t kernel_packets() const;
    /// Both, for all queues.
    [[nodiscard]] std::uint32_t packets(std::uint32_t descriptors) const;

    bool operator==(const XdpQueues&) const = default;
};

/// The room that a card needs for a frame in zero-copy mode. Intel's igb and 82599 use only whole KiB of a buffer, and
/// drivers allow for two VLAN tags and the CRC.
[[nodiscard]] constexpr std::uint32_t zero_copy_frame_bytes(std::uint32_t mtu) { return (mtu + 26 + 1023) & ~1023U; }

/// The room for a frame in the pool of a node with this `mtu`. Where `af_xdp` may run in zero-copy mode, each
/// packet takes a whole page.
[[nodiscard]] std::uint32_t frame_room_bytes(const DeviceSpec& spec, std::uint32_t mtu);

/// For each socket of `af_xdp`, the kernel keeps a record of every packet of the pool.
[[nodiscard]] constexpr std::uint64_t xdp_kernel_bytes(std::uint64_t queues, std::uint64_t pool_packets) {
    return queues * pool_packets * 136;
}

/// Assumes that a card fills two rings for each receive queue, as some do.
[[nodiscard]] std::uint32_t packets_in_rings(const DeviceSpec& spec, std::uint16_t workers,
                                             std::uint32_t rx_descriptors,
                                             std::uint32_t tx_descriptors = kUsualDescriptors);

}  // namespace bowline::dataplane
