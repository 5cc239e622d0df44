#include "dataplane/dpdk/xdp/xdp_socket.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <span>

#include <poll.h>
#include <rte_mbuf.h>
#include <sys/mman.h>
#include <sys/socket.h>

#include "dataplane/dpdk/own_bursts.hpp"

namespace bowline::dataplane::dpdk {

XdpSocket::~XdpSocket() {
    for (std::uint32_t at = 0; !is_bound_ && at != fill_.cached_prod; ++at) {
        rte_pktmbuf_free(memory_.take_back(*xsk_ring_prod__fill_addr(&fill_, at)));
    }
    for (const std::span<std::byte> mapping : mappings_) {
        munmap(mapping.data(), mapping.size());
    }
}

template <typename Entry, typename Ring>
bool XdpSocket::map(Ring& ring, std::uint64_t which, const xdp_ring_offset& layout, std::uint32_t size) {
    mappings_.reserve(mappings_.size() + 1);
    const std::size_t bytes = layout.desc + size * sizeof(Entry);
    void* const mapped = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_POPULATE, socket_.get(),
                              static_cast<off_t>(which));
    if (mapped == MAP_FAILED) {
        return false;
    }
    const std::span<std::byte> memory = mappings_.emplace_back(static_cast<std::byte*>(mapped), bytes);
    ring.mask = size - 1;
    ring.size = size;
    ring.producer = reinterpret_cast<std::uint32_t*>(&memory[layout.producer]);
    ring.consumer = reinterpret_cast<std::uint32_t*>(&memory[layout.consumer]);
    ring.flags = reinterpret_cast<std::uint32_t*>(&memory[layout.flags]);
    ring.ring = &memory[layout.desc];
    return madvise(mapped, bytes, MADV_DONTFORK) == 0;  // a child would keep the queue busy
}

bool XdpSocket::open(const XdpSocket* first, std::uint32_t rx_packets, std::uint32_t tx_packets,
                     std::uint32_t buffers) {
    socket_ = os::Descriptor(socket(AF_XDP, SOCK_RAW | SOCK_CLOEXEC, 0));
    const int fd = socket_.get();
    const auto set = [fd](int option, const auto& value) {
        return setsockopt(fd, SOL_XDP, option, &value, sizeof(value)) == 0;
    };
    // The fields that every kernel knows, without the padding that later ones give a meaning.
    struct {
        std::uint64_t address;
        std::uint64_t bytes;
        std::uint32_t buffer_bytes;
        std::uint32_t headroom;
        std::uint64_t flags;
    } const umem = {reinterpret_cast<std::uintptr_t>(memory_.pages().data()), memory_.pages().size(),
                    rte_pktmbuf_data_room_size(memory_.pool()), 0, XDP_UMEM_UNALIGNED_CHUNK_FLAG};
    const std::uint32_t fill_packets = std::bit_ceil(2 * buffers);
    xdp_mmap_offsets layout{};
    socklen_t layout_bytes = sizeof(layout);
    return socket_ && (first != nullptr || set(XDP_UMEM_REG, umem)) && set(XDP_RX_RING, rx_packets) &&
           set(XDP_UMEM_FILL_RING, fill_packets) && set(XDP_TX_RING, tx_packets) &&
           set(XDP_UMEM_COMPLETION_RING, tx_packets) &&
           getsockopt(fd, SOL_XDP, XDP_MMAP_OFFSETS, &layout, &layout_bytes) == 0 &&
           map<xdp_desc>(rx_, XDP_PGOFF_RX_RING, layout.rx, rx_packets) &&
           map<std::uint64_t>(fill_, XDP_UMEM_PGOFF_FILL_RING, layout.fr, fill_packets) &&
           map<xdp_desc>(tx_, XDP_PGOFF_TX_RING, layout.tx, tx_packets) &&
           map<std::uint64_t>(completions_, XDP_UMEM_PGOFF_COMPLETION_RING, layout.cr, tx_packets);
}

bool XdpSocket::bind(int interface_index, std::uint32_t queue, const XdpSocket* first, bool must_copy) {
    sockaddr_xdp address{};
    address.sxdp_family = AF_XDP;
    address.sxdp_ifindex = static_cast<std::uint32_t>(interface_index);
    address.sxdp_queue_id = queue;
    address.sxdp_flags = must_copy ? XDP_USE_NEED_WAKEUP | XDP_COPY : XDP_USE_NEED_WAKEUP;
    if (first != nullptr) {
        address.sxdp_flags = XDP_SHARED_UMEM;  // which implies the first one's flags
        address.sxdp_shared_umem_fd = static_cast<std::uint32_t>(first->descriptor());
    }
    is_bound_ = ::bind(socket_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0;
    if (is_bound_) {
        wake_driver();  // some fill the card's ring only when they next run
    }
    return is_bound_;
}

void XdpSocket::wake_driver() const {
    pollfd wake{socket_.get(), POLLIN, 0};
    poll(&wake, 1, 0);
}

void XdpSocket::poll_driver(int budget) {
    constexpr int kPollMicroseconds = 20;
    const auto set = [this](int option, int value) {
        return setsockopt(socket_.get(), SOL_SOCKET, option, &value, sizeof(value)) == 0;
    };
    polls_driver_ =
        set(SO_BUSY_POLL_BUDGET, budget) && set(SO_PREFER_BUSY_POLL, 1) && set(SO_BUSY_POLL, kPollMicroseconds);
}

bool XdpSocket::fill(std::uint32_t buffers) {
    for (std::uint32_t left = buffers; left != 0;) {
        const std::uint32_t count = std::min(left, kBurstMost);
        if (!lend_buffers(count)) {
            return false;
        }
        left -= count;
    }
    return true;
}

bool XdpSocket::is_zero_copy() const {
    xdp_options options{};
    socklen_t bytes = sizeof(options);
    return getsockopt(socket_.get(), SOL_XDP, XDP_OPTIONS, &options, &bytes) == 0 &&
           (options.flags & XDP_OPTIONS_ZEROCOPY) != 0;
}

void XdpSocket::add_to(DeviceStats& stats) const {
    xdp_statistics kernels{};
    socklen_t bytes = sizeof(kernels);
    getsockopt(socket_.get(), SOL_XDP, XDP_STATISTICS, &kernels, &bytes);
    stats.rx_packets += rx_packets_.get();
    stats.rx_bytes += rx_bytes_.get();
    stats.tx_packets += tx_packets_.get();
    stats.tx_bytes += tx_bytes_.get();
    stats.rx_missed += kernels.rx_dropped + kernels.rx_ring_full;
    stats.rx_errors += kernels.rx_invalid_descs;
    stats.tx_errors += kernels.tx_invalid_descs;
    stats.rx_no_buffer += rx_no_buffer_.get();
}

/// The fill ring always has room: it is twice as large as the number of buffers that the kernel has.
bool XdpSocket::lend_buffers(std::uint32_t count) {
    std::array<rte_mbuf*, kBurstMost> buffers;
    if (rte_pktmbuf_alloc_bulk(memory_.pool(), buffers.data(), count) != 0) {
        return false;
    }
    std::uint32_t at = 0;
    xsk_ring_prod__reserve(&fill_, count, &at);
    for (const rte_mbuf* const buffer : std::span(buffers).first(count)) {
        *xsk_ring_prod__fill_addr(&fill_, at++) = memory_.lend(buffer);
    }
    xsk_ring_prod__submit(&fill_, count);
    return true;
}

std::uint16_t XdpSocket::receive(rte_mbuf** packets, std::uint16_t room) {
    if (sending_ != 0) {
        has_unsent_ ? flush() : free_sent();
    }
    std::uint32_t at = 0;
    const std::uint32_t count = xsk_ring_cons__peek(&rx_, std::min<std::uint32_t>(room, kBurstMost), &at);
    if (count == 0) {
        if (polls_driver_) {
            recv(socket_.get(), nullptr, 0, MSG_DONTWAIT);
        } else if (xsk_ring_prod__needs_wakeup(&fill_) != 0) [[unlikely]] {
            wake_driver();
        }
        return 0;
    }
    if (!lend_buffers(count)) [[unlikely]] {
        xsk_ring_cons__cancel(&rx_, count);
        rx_no_buffer_.add(count);
        return 0;
    }
    std::uint64_t bytes = 0;
    for (rte_mbuf*& packet : std::span(packets, count)) {
        const xdp_desc& frame = *xsk_ring_cons__rx_desc(&rx_, at++);
        packet = memory_.take_back(frame.addr);
        packet->data_off = static_cast<std::uint16_t>(frame.addr >> XSK_UNALIGNED_BUF_OFFSET_SHIFT);
        packet->pkt_len = packet->data_len = static_cast<std::uint16_t>(frame.len);
        bytes += frame.len;
    }
    xsk_ring_cons__release(&rx_, count);
    rx_packets_.add(count);
    rx_bytes_.add(bytes);
    return static_cast<std::uint16_t>(count);
}

std::uint16_t XdpSocket::send(rte_mbuf** packets, std::uint16_t count) {
    std::uint32_t at = 0;
    const std::uint32_t taken = xsk_ring_prod__reserve(&tx_, std::min<std::uint32_t>(count, tx_.size - sending_), &at);
    std::uint64_t bytes = 0;
    for (const rte_mbuf* const packet : std::span(packets, taken)) {
        *xsk_ring_prod__tx_desc(&tx_, at++) = {
            .addr = memory_.lend(packet) | std::uint64_t{packet->data_off} << XSK_UNALIGNED_BUF_OFFSET_SHIFT,
            .len = packet->data_len,
            .options = 0};
        bytes += packet->data_len;
    }
    xsk_ring_prod__submit(&tx_, taken);
    sending_ += taken;
    flush();
    tx_packets_.add(taken);
    tx_bytes_.add(bytes);
    return static_cast<std::uint16_t>(taken);
}

/// Where the kernel copies, one call sends 32 packets at most, and stops at a packet that the interface has dropped.
void XdpSocket::flush() {
    constexpr std::uint32_t kSentAtOnce = 32;
    has_unsent_ = xsk_ring_prod__needs_wakeup(&tx_) != 0;
    for (std::uint32_t calls = sending_ / kSentAtOnce + 1; has_unsent_ && calls != 0; --calls) {
        has_unsent_ = ::send(socket_.get(), nullptr, 0, MSG_DONTWAIT) < 0;
    }
    // With busy polling, send() runs the driver's receive side instead of waking it. Some drivers transmit elsewhere.
    if (polls_driver_ && xsk_prod_nb_free(&tx_, tx_.size) != tx_.size && xsk_ring_prod__needs_wakeup(&tx_) != 0) {
        wake_driver();
    }
    free_sent();
}

void XdpSocket::free_sent() {
    std::uint32_t at = 0;
    const std::uint32_t count = xsk_ring_cons__peek(&completions_, sending_, &at);
    if (count != 0) {
        for (std::uint32_t i = 0; i < count; ++i) {
            rte_pktmbuf_free(memory_.take_back(*xsk_ring_cons__comp_addr(&completions_, at + i)));
        }
        xsk_ring_cons__release(&completions_, count);
        sending_ -= count;
    }
}

void XdpQueuePair::serve(std::uint16_t port_id, void** pairs) { use_own_bursts<XdpQueuePair>(port_id, pairs); }

std::uint16_t XdpQueuePair::receive(rte_mbuf** packets, std::uint16_t room) {
    std::uint16_t count = 0;
    // A full burst ends the round, and the next one begins with the socket that has not had its turn.
    for (std::size_t left = sockets_.size(); left != 0 && count < room; --left) {
        count = static_cast<std::uint16_t>(
            count + sockets_[next_]->receive(packets + count, static_cast<std::uint16_t>(room - count)));
        next_ = next_ + 1 == sockets_.size() ? 0 : next_ + 1;
    }
    return count;
}

}  // namespace bowline::dataplane::dpdk
