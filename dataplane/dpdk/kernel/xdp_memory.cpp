#include "dataplane/dpdk/kernel/xdp_memory.hpp"

#include <atomic>
#include <bit>
#include <cinttypes>
#include <cstdio>
#include <cstring>
#include <map>
#include <mutex>
#include <span>
#include <sstream>
#include <string>
#include <vector>

#include <linux/if_xdp.h>
#include <rte_mbuf.h>
#include <rte_mempool.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "os/descriptor.hpp"
#include "os/open_descriptors.hpp"
#include "os/text_file.hpp"

namespace bowline::dataplane::dpdk {
namespace {

std::uintptr_t first_byte(const rte_mempool* pool) {
    return reinterpret_cast<std::uintptr_t>(STAILQ_FIRST(&pool->mem_list)->addr);
}

ino_t inode_of(int fd) {
    struct stat status {};
    return fstat(fd, &status) == 0 ? status.st_ino : 0;
}

/// Where a socket's rings are mapped, by the offset that selects each.
using Mappings = std::map<std::uint64_t, std::span<std::byte>>;

Mappings mappings_of(ino_t inode) {
    const std::string name = "socket:[" + std::to_string(inode) + "]";
    Mappings found;
    std::istringstream maps = os::read_text_file("/proc/self/maps");
    for (std::string line; std::getline(maps, line);) {
        std::uintptr_t begin = 0;
        std::uintptr_t end = 0;
        std::uint64_t offset = 0;
        if (line.ends_with(name) &&
            std::sscanf(line.c_str(), "%" SCNxPTR "-%" SCNxPTR " %*s %" SCNx64, &begin, &end, &offset) == 3) {
            found[offset] = {reinterpret_cast<std::byte*>(begin), end - begin};
        }
    }
    return found;
}

/// One of the four rings (the kernel's Documentation/networking/af_xdp.rst). Each entry starts with a packet's address.
struct Ring {
    Ring(std::span<std::byte> memory, const xdp_ring_offset& layout, std::size_t stride)
        : entries(memory.subspan(layout.desc)), entry_bytes(stride) {
        std::memcpy(&producer, &memory[layout.producer], sizeof(producer));
        std::memcpy(&consumer, &memory[layout.consumer], sizeof(consumer));
    }

    void free_packets(rte_mempool* pool) const {
        const std::size_t size = std::bit_floor(entries.size() / entry_bytes);
        if (size * entry_bytes < static_cast<std::size_t>(getpagesize())) {
            return;  // the mapping does not reveal the size of a ring this small; an engine's are larger
        }
        const std::uintptr_t umem = first_byte(pool) & ~static_cast<std::uintptr_t>(getpagesize() - 1);
        for (std::uint32_t i = consumer; static_cast<std::int32_t>(producer - i) > 0; ++i) {
            std::uint64_t address = 0;
            std::memcpy(&address, &entries[i % size * entry_bytes], sizeof(address));
            rte_pktmbuf_free(
                reinterpret_cast<rte_mbuf*>(umem + (address & XSK_UNALIGNED_BUF_ADDR_MASK) + pool->header_size));
        }
    }

    std::span<std::byte> entries;
    std::size_t entry_bytes;
    std::uint32_t producer = 0;
    std::uint32_t consumer = 0;
};

thread_local std::vector<void*>* taken_here = nullptr;
std::atomic<rte_mempool_dequeue_t> plain_dequeue{nullptr};  // the same for all devices, whose pools are of one kind

int recording_dequeue(rte_mempool* pool, void** packets, unsigned count) {
    const int result = plain_dequeue.load()(pool, packets, count);
    if (result == 0 && taken_here != nullptr) {
        taken_here->insert(taken_here->end(), packets, packets + count);
    }
    return result;
}

}  // namespace

void trim_pool_to_umem(rte_mempool* pool) {
    const std::uintptr_t packet_bytes = pool->header_size + pool->elt_size + pool->trailer_size;
    std::vector<void*> packets(pool->populated_size);
    if (rte_mempool_generic_get(pool, packets.data(), pool->populated_size, nullptr) != 0) {
        return;
    }
    std::erase_if(packets, [&](void* packet) {
        return reinterpret_cast<std::uintptr_t>(packet) - first_byte(pool) > (pool->populated_size - 1) * packet_bytes;
    });
    rte_mempool_generic_put(pool, packets.data(), static_cast<unsigned>(packets.size()), nullptr);
}

int set_up_without_leak(rte_mempool* pool, const std::function<int()>& set_up) {
    // DPDK has hardly a place left for another handler, so the recorder takes the place of the pool's own for a while.
    // Workers go on using such pools meanwhile. For them both functions do the same.
    static std::mutex mutex;
    const std::lock_guard lock(mutex);
    const std::atomic_ref dequeue(rte_mempool_get_ops(pool->ops_index)->dequeue);
    std::vector<void*> taken;
    taken_here = &taken;
    plain_dequeue = dequeue.load();
    dequeue.store(recording_dequeue);
    const int result = set_up();
    dequeue.store(plain_dequeue);
    taken_here = nullptr;
    if (result != 0 && !taken.empty()) {
        rte_mempool_generic_put(pool, taken.data(), static_cast<unsigned>(taken.size()), nullptr);
    }
    return result;
}

XdpLeftovers::XdpLeftovers(int fd) : fd_(fd), inode_(inode_of(fd)) {}

void XdpLeftovers::free_packets(rte_mempool* pool) const {
    xdp_mmap_offsets layout{};
    xdp_statistics statistics{};
    socklen_t layout_size = sizeof(layout);
    socklen_t statistics_size = sizeof(statistics);
    const Mappings rings = mappings_of(inode_);
    if (rings.size() != 4 || getsockopt(fd_, SOL_XDP, XDP_MMAP_OFFSETS, &layout, &layout_size) != 0 ||
        layout_size != sizeof(layout) || getsockopt(fd_, SOL_XDP, XDP_STATISTICS, &statistics, &statistics_size) != 0) {
        return;
    }
    const Ring fill(rings.at(XDP_UMEM_PGOFF_FILL_RING), layout.fr, sizeof(std::uint64_t));
    const Ring completion(rings.at(XDP_UMEM_PGOFF_COMPLETION_RING), layout.cr, sizeof(std::uint64_t));
    const Ring rx(rings.at(XDP_PGOFF_RX_RING), layout.rx, sizeof(xdp_desc));
    Ring tx(rings.at(XDP_PGOFF_TX_RING), layout.tx, sizeof(xdp_desc));
    // The kernel publishes this index late, and a packet that has completed must not be freed twice.
    const auto finished = static_cast<std::uint32_t>(completion.producer + statistics.tx_invalid_descs);
    if (static_cast<std::int32_t>(finished - tx.consumer) > 0) {
        tx.consumer = finished;
    }
    for (const Ring& ring : {fill, completion, rx, tx}) {
        ring.free_packets(pool);
    }
}

void XdpLeftovers::release() const {
    for (const auto& [offset, memory] : mappings_of(inode_)) {
        munmap(memory.data(), memory.size());
    }
    if (inode_of(fd_) == inode_ && os::socket_option(fd_, SO_DOMAIN) == AF_XDP) {
        os::Descriptor(fd_, os::InChild::kept).reset();
    }
}

}  // namespace bowline::dataplane::dpdk
