#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>

/// How many packets fit a socket's buffer. net.core.rmem_max limits what a process may ask for, and the kernel then
/// sets aside twice as much, out of which it also pays for its own bookkeeping. Pure; any thread.
namespace bowline::dataplane::udp {

/// What the kernel charges for a waiting packet of `mtu` bytes (its `truesize`): an allocation of a power of two that
/// holds the packet, headroom and an skb_shared_info, and the sk_buff.
[[nodiscard]] constexpr std::uint64_t charge_bytes(std::uint32_t mtu) { return std::bit_ceil(mtu + 448U) + 256U; }

/// How many packets can wait in a socket that was granted `rmem_bytes`. Up to a quarter of a buffer is still charged
/// for datagrams that have been read.
[[nodiscard]] constexpr std::uint64_t packets_that_fit(std::uint64_t rmem_bytes, std::uint32_t mtu) {
    return 3 * rmem_bytes / (2 * charge_bytes(mtu));
}

/// The least net.core.rmem_max with which `packets` fit.
[[nodiscard]] constexpr std::uint64_t rmem_bytes_for(std::uint64_t packets, std::uint32_t mtu) {
    return (2 * packets * charge_bytes(mtu) + 2) / 3;
}

/// For the socket of an ingest's line. An exchange does not slow down, so it has to cover the node's longest pause.
[[nodiscard]] constexpr std::uint64_t line_rmem_bytes(std::uint32_t rx_descriptors, std::uint32_t mtu) {
    return std::clamp<std::uint64_t>(rmem_bytes_for(rx_descriptors, mtu), 8U << 20U, 1000U << 20U);
}

}  // namespace bowline::dataplane::udp
