#include "dataplane/dpdk/memif/memif_rings.hpp"

#include <algorithm>
#include <atomic>
#include <bit>
#include <cinttypes>
#include <cstdio>
#include <sstream>
#include <string>

#include <rte_ethdev.h>

#include "dataplane/touch.hpp"
#include "os/text_file.hpp"
#include "processor/processor.hpp"

namespace bowline::dataplane::dpdk {

/// Its descriptors follow.
struct MemifRings::Ring {
    static constexpr std::uint32_t kCookie = 0x3E31F20;
    struct Descriptor {
        std::uint16_t flags;
        std::uint16_t region;
        std::uint32_t length;
        std::uint32_t offset;
        std::uint32_t metadata;
    };

    std::uint32_t cookie;
    std::uint16_t flags;
    std::uint16_t head;
    alignas(RTE_CACHE_LINE_SIZE) std::uint16_t tail;  ///< in an empty ring of either direction, the next slot
};

namespace {

constexpr std::size_t kShortFrameBytes = 192;

/// The start of the driver's record of a queue.
struct MemifQueueLayout {
    std::byte skipped[20];
    std::uint16_t region;
    std::uint16_t port;
    std::uint32_t ring_offset;
};

/// The shared memory that holds the rings. Empty unless the process has exactly one.
std::span<std::byte> memif_ring_region() {
    std::span<std::byte> region;
    std::istringstream maps = os::read_text_file("/proc/self/maps");
    for (std::string line; std::getline(maps, line);) {
        std::uintptr_t begin = 0;
        std::uintptr_t end = 0;
        if (line.contains("/memfd:memif_region_0") &&
            std::sscanf(line.c_str(), "%" SCNxPTR "-%" SCNxPTR, &begin, &end) == 2) {
            if (!region.empty()) {
                return {};
            }
            region = {reinterpret_cast<std::byte*>(begin), end - begin};
        }
    }
    return region;
}

}  // namespace

MemifRings MemifRings::find(std::uint16_t port_id) {
    const auto* const rx = static_cast<const MemifQueueLayout*>(rte_eth_fp_ops[port_id].rxq.data[0]);
    const auto* const tx = static_cast<const MemifQueueLayout*>(rte_eth_fp_ops[port_id].txq.data[0]);
    if (rx == nullptr || tx == nullptr || rx->port != port_id || rx->region != 0 || tx->region != 0) {
        return {};
    }
    // One ring follows the other.
    const std::size_t apart = std::max(rx->ring_offset, tx->ring_offset) - std::min(rx->ring_offset, tx->ring_offset);
    const std::size_t slots = apart > sizeof(Ring) ? (apart - sizeof(Ring)) / sizeof(Ring::Descriptor) : 0;
    return {memif_ring_region(), rx->ring_offset, tx->ring_offset, slots};
}

MemifRings::MemifRings(std::span<std::byte> region, std::size_t rx_offset, std::size_t tx_offset, std::size_t slots)
    : region_(region), slots_(slots) {
    const auto ring_at = [&](std::size_t offset) -> Ring* {
        if (offset % alignof(Ring) != 0 || offset + sizeof(Ring) + slots * sizeof(Ring::Descriptor) > region.size()) {
            return nullptr;
        }
        auto* const ring = static_cast<Ring*>(static_cast<void*>(&region[offset]));
        return ring->cookie == Ring::kCookie ? ring : nullptr;
    };
    if (std::has_single_bit(slots) && ring_at(rx_offset) != nullptr && ring_at(tx_offset) != nullptr) {
        rx_ = ring_at(rx_offset);
        tx_ = ring_at(tx_offset);
    }
}

std::uint16_t* MemifRings::rx_flags() const { return &rx_->flags; }

const std::byte* MemifRings::next_buffer(Ring* ring) const {
    if (ring == nullptr) {
        return nullptr;
    }
    const auto read_once = [](auto& shared) { return std::atomic_ref(shared).load(std::memory_order_relaxed); };
    auto* const descriptors = static_cast<Ring::Descriptor*>(static_cast<void*>(ring + 1));
    Ring::Descriptor& next = descriptors[read_once(ring->tail) & (slots_ - 1)];
    const std::size_t offset = read_once(next.offset);
    return read_once(next.region) == 0 && offset + kShortFrameBytes <= region_.size() ? &region_[offset] : nullptr;
}

void MemifRings::touch_next() const {
    if (const std::byte* const buffer = next_to_transmit()) {
        touch(buffer, kShortFrameBytes);
        for (std::size_t at = 0; at < kShortFrameBytes; at += processor::kLineBytesMin) {
            processor::prefetch_for_writing(buffer + at);
        }
    }
    if (const std::byte* const buffer = next_to_receive()) {
        // Only its page, by another line of that: the peer is about to write these.
        constexpr std::size_t kHalfPage = 2048;
        const std::size_t beside = static_cast<std::size_t>(buffer - region_.data()) ^ kHalfPage;
        touch(region_[std::min(beside, region_.size() - 1)]);
    }
}

}  // namespace bowline::dataplane::dpdk
