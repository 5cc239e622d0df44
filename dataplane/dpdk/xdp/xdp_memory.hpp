#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include <linux/if_xdp.h>
#include <rte_mbuf.h>

namespace bowline::dataplane::dpdk {

/// The largest buffer that fits in a page with DPDK's headers, and what the kernel keeps free in front of a frame.
inline constexpr std::uint32_t kXdpBufferMost = 3712;
inline constexpr std::uint32_t kXdpHeadroom = 256;
/// Above about a page, many kernel drivers refuse XDP.
inline constexpr std::uint32_t kXdpSafeMtu = 3000;

/// The packet pool as AF_XDP's UMEM, in which a buffer is known by its offset. It records which packets the kernel has.
/// A closed socket does not give them back, and the same pool has to serve the next one.
///
/// Thread: lend() and take_back() on the worker that has the packet; the rest on the device's.
class XdpMemory {
public:
    explicit XdpMemory(rte_mempool* pool);

    [[nodiscard]] rte_mempool* pool() const { return pool_; }
    [[nodiscard]] std::span<std::byte> pages() const { return pages_; }

    /// Gives one reference to the kernel, and returns the offset of the packet's buffer.
    std::uint64_t lend(const rte_mbuf* packet) {
        const std::uint64_t offset = offset_of(packet);
        ++lent_[offset / kPacketBytesLeast];
        return offset;
    }
    /// `address` is from one of a socket's rings.
    rte_mbuf* take_back(std::uint64_t address) {
        const std::uint64_t offset = address & XSK_UNALIGNED_BUF_ADDR_MASK;
        --lent_[offset / kPacketBytesLeast];
        return reinterpret_cast<rte_mbuf*>(&pages_[offset - sizeof(rte_mbuf)]);
    }
    [[nodiscard]] bool has_lent() const;
    /// Frees all that is lent. The kernel must have stopped using it.
    void reclaim();

private:
    static constexpr std::size_t kPacketBytesLeast = 2048;

    [[nodiscard]] std::uint64_t offset_of(const rte_mbuf* packet) const {
        return static_cast<std::uint64_t>(static_cast<std::byte*>(packet->buf_addr) - pages_.data());
    }

    rte_mempool* pool_;
    std::span<std::byte> pages_;
    std::vector<std::uint16_t> lent_;  ///< references, by the packet's place
};

/// DPDK's own driver for AF_XDP sizes the UMEM as if the pool had no gaps at page boundaries, and the kernel discards
/// packets beyond its end. Takes those out of a new pool for good.
void trim_pool_to_umem(rte_mempool* pool);

}  // namespace bowline::dataplane::dpdk
