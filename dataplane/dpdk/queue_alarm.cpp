#include "dataplane/dpdk/queue_alarm.hpp"

#include <atomic>
#include <cinttypes>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <span>
#include <sstream>
#include <string>
#include <utility>

#include <fcntl.h>
#include <rte_ethdev.h>
#include <rte_interrupts.h>
#include <rte_memory.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "dataplane/dpdk/dpdk_version.hpp"
#include "os/epoll_wait.hpp"
#include "os/open_descriptors.hpp"
#include "os/text_file.hpp"

namespace bowline::dataplane::dpdk {
namespace {

// In the memif protocol, a sender signals the ring's eventfd unless the receiver has masked that. DPDK's driver obeys
// as a sender, but as a receiver it offers neither the mask nor the descriptor. So we look them up in its private
// state, and check everything that we find there.
//
// The sender has no barrier between publishing a packet and reading the mask. Should it miss an unmasking, its
// retransmission wakes us.

constexpr std::uint32_t kMemifCookie = 0x3E31F20;
constexpr std::uint16_t kMemifMasked = 1;

struct MemifRingHead {
    std::uint32_t cookie;
    std::uint16_t flags;
};

/// The start of the driver's record of a queue.
struct MemifQueueLayout {
    const rte_mempool* pool;
    std::byte skipped[12];
    std::uint16_t region;
    std::uint16_t port;
    std::uint32_t ring_offset;
};

struct MemifInterrupt {
    int fd = -1;
    std::uint16_t* flags = nullptr;
};

/// The shared memory that holds the rings. Empty unless the process has exactly one.
std::span<std::byte> memif_ring_region() {
    std::span<std::byte> region;
    std::istringstream maps = os::read_text_file("/proc/self/maps");
    for (std::string line; std::getline(maps, line);) {
        std::uintptr_t begin = 0;
        std::uintptr_t end = 0;
        if (line.find("/memfd:memif_region_0") != std::string::npos &&
            std::sscanf(line.c_str(), "%" SCNxPTR "-%" SCNxPTR, &begin, &end) == 2) {
            if (!region.empty()) {
                return {};
            }
            region = {reinterpret_cast<std::byte*>(begin), end - begin};
        }
    }
    return region;
}

bool is_eventfd(int fd) {
    std::error_code ignored;
    return std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(fd), ignored) == "anon_inode:[eventfd]";
}

/// The handle lies in DPDK's memory, where no count of errors points. nullptr: not found.
const rte_intr_handle* interrupt_of(const MemifQueueLayout* queue) {
    for (const std::size_t offset : version::kMemifInterruptOffsets) {
        const void* handle = nullptr;
        std::memcpy(&handle, reinterpret_cast<const std::byte*>(queue) + offset, sizeof handle);
        if (rte_mem_virt2memseg_list(handle) != nullptr) {
            return static_cast<const rte_intr_handle*>(handle);
        }
    }
    return nullptr;
}

MemifInterrupt find_memif_interrupt(const Device& device) {
    const auto* const queue = static_cast<const MemifQueueLayout*>(rte_eth_fp_ops[device.port_id()].rxq.data[0]);
    const std::span<std::byte> region = memif_ring_region();
    const rte_intr_handle* const interrupt = interrupt_of(queue);
    if (queue->pool != device.pool() || queue->port != device.port_id() || queue->region != 0 ||
        queue->ring_offset + sizeof(MemifRingHead) > region.size() ||
        queue->ring_offset % alignof(MemifRingHead) != 0 || interrupt == nullptr) {
        return {};
    }
    auto* const ring = static_cast<MemifRingHead*>(static_cast<void*>(region.data() + queue->ring_offset));
    const int fd = rte_intr_fd_get(interrupt);
    return ring->cookie == kMemifCookie && is_eventfd(fd) ? MemifInterrupt{fd, &ring->flags} : MemifInterrupt{};
}

}  // namespace

void QueueAlarm::find() {
    int source = -1;
    if (device_.spec().kind == DeviceKind::memif) {
        const MemifInterrupt interrupt = find_memif_interrupt(device_);
        source = interrupt.fd;
        memif_flags_ = interrupt.flags;
    } else if (is_card_) {
        source = rte_eth_dev_rx_intr_ctl_q_get_fd(device_.port_id(), 0);
        source = is_eventfd(source) ? source : -1;  // as with vfio-pci, where it never blocks
    } else {
        source = gate_.packet_socket.load();
    }
    source_ = os::Descriptor(source >= 0 ? fcntl(source, F_DUPFD_CLOEXEC, 0) : -1);
    if (source_ && !os::add_to_epoll(epoll_, source_.get())) {
        forget();
    }
}

void QueueAlarm::forget() {
    if (source_) {
        epoll_ctl(epoll_, EPOLL_CTL_DEL, source_.get(), nullptr);
        source_.reset();
    }
    memif_flags_ = nullptr;
    armed_ = false;
}

bool QueueAlarm::arm() {
    if (!gate_.open()) {
        forget();
        return true;  // nothing arrives, and the control thread reports the link's return
    }
    if (const std::uint32_t opening = gate_.openings.load(); opening != opening_) {
        opening_ = opening;
        forget();
        find();
    }
    if (!source_) {
        return false;
    }
    armed_ = true;
    if (memif_flags_ != nullptr) {
        std::atomic_ref(*memif_flags_).store(0);  // the driver's next poll also clears the eventfd
    } else if (is_card_) {
        eventfd_t ignored = 0;
        eventfd_read(source_.get(), &ignored);
        armed_ = rte_eth_dev_rx_intr_enable(device_.port_id(), 0) == 0;
    } else {
        os::socket_option(source_.get(),
                          SO_ERROR);  // once the interface has been down, an unread error keeps the socket ready
    }
    return armed_;
}

void QueueAlarm::disarm() {
    if (!gate_.open() || gate_.openings.load() != opening_) {
        return forget();
    }
    if (!std::exchange(armed_, false)) {
        return;
    }
    if (memif_flags_ != nullptr) {
        std::atomic_ref(*memif_flags_).store(kMemifMasked, std::memory_order_relaxed);
    } else if (is_card_) {
        rte_eth_dev_rx_intr_disable(device_.port_id(), 0);
    }
}

}  // namespace bowline::dataplane::dpdk
