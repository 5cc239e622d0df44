#include "dataplane/dpdk/xdp/xdp_memory.hpp"

#include <algorithm>

#include <rte_mempool.h>
#include <unistd.h>

namespace bowline::dataplane::dpdk {
namespace {

std::span<std::byte> pages_of(const rte_mempool* pool) {
    std::uintptr_t begin = UINTPTR_MAX;
    std::uintptr_t end = 0;
    for (const auto* part = STAILQ_FIRST(&pool->mem_list); part != nullptr; part = STAILQ_NEXT(part, next)) {
        begin = std::min(begin, reinterpret_cast<std::uintptr_t>(part->addr));
        end = std::max(end, reinterpret_cast<std::uintptr_t>(part->addr) + part->len);
    }
    const auto page = static_cast<std::uintptr_t>(getpagesize());
    begin -= begin % page;
    return {reinterpret_cast<std::byte*>(begin), (end - begin + page - 1) / page * page};
}

}  // namespace

XdpMemory::XdpMemory(rte_mempool* pool)
    : pool_(pool), pages_(pages_of(pool)), lent_(pages_.size() / kPacketBytesLeast) {}

bool XdpMemory::has_lent() const {
    return std::ranges::any_of(lent_, [](std::uint16_t references) { return references != 0; });
}

void XdpMemory::reclaim() {
    const auto free_lent = [](rte_mempool* /*pool*/, void* context, void* object, unsigned /*index*/) {
        XdpMemory& self = *static_cast<XdpMemory*>(context);
        const std::uint64_t offset = self.offset_of(static_cast<rte_mbuf*>(object));
        while (self.lent_[offset / kPacketBytesLeast] != 0) {
            rte_pktmbuf_free(self.take_back(offset));
        }
    };
    rte_mempool_obj_iter(pool_, free_lent, this);
}

void trim_pool_to_umem(rte_mempool* pool) {
    const auto first_byte = reinterpret_cast<std::uintptr_t>(STAILQ_FIRST(&pool->mem_list)->addr);
    const std::uintptr_t packet_bytes = pool->header_size + pool->elt_size + pool->trailer_size;
    std::vector<void*> packets(pool->populated_size);
    if (rte_mempool_generic_get(pool, packets.data(), pool->populated_size, nullptr) != 0) {
        return;
    }
    std::erase_if(packets, [&](void* packet) {
        return reinterpret_cast<std::uintptr_t>(packet) - first_byte > (pool->populated_size - 1) * packet_bytes;
    });
    rte_mempool_generic_put(pool, packets.data(), static_cast<unsigned>(packets.size()), nullptr);
}

}  // namespace bowline::dataplane::dpdk
