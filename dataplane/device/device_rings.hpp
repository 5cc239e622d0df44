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

    std::uint32_t first = 0;
    std::uint32_t count = 1;

    static XdpQueues of(const DeviceSpec& spec, std::uint16_t workers);
    /// The size of each queue's receive ring. The more queues share the traffic, the shorter their rings are.
    [[nodiscard]] std::uint32_t ring_packets(std::uint32_t descriptors) const;
    /// For all queues, with those that stay with the kernel when the rings are full.
    [[nodiscard]] std::uint32_t packets(std::uint32_t descriptors) const;

    bool operator==(const XdpQueues&) const = default;
};

/// In zero-copy mode the kernel receives its own traffic into our buffers too. Each queue has this many more than its
/// ring takes, so that ssh goes on while the application does not poll.
inline constexpr std::uint32_t kXdpKernelPackets = 64;

/// Assumes that a card fills two rings for each receive queue, as some do.
[[nodiscard]] std::uint32_t packets_in_rings(const DeviceSpec& spec, std::uint16_t workers,
                                             std::uint32_t rx_descriptors,
                                             std::uint32_t tx_descriptors = kUsualDescriptors);

}  // namespace bowline::dataplane
