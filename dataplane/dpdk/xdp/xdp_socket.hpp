#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include <xdp/xsk.h>

#include "dataplane/dpdk/xdp/xdp_memory.hpp"
#include "dataplane/port.hpp"
#include "dataplane/transport.hpp"
#include "os/descriptor.hpp"
#include "processor/processor.hpp"

namespace bowline::dataplane::dpdk {

/// An AF_XDP socket on one queue of an interface. Functions that return false leave the reason in errno.
/// The rings are libxdp's, but not their set-up: see docs/adr/0033-af-xdp-shares-its-interface.md.
///
/// Thread: receive() and send() on one worker, add_to() on any, and the rest on the device's.
class alignas(processor::kLineBytesMax) XdpSocket {
public:
    explicit XdpSocket(XdpMemory& memory) : memory_(memory) {}
    ~XdpSocket();
    XdpSocket(const XdpSocket&) = delete;
    XdpSocket& operator=(const XdpSocket&) = delete;

    /// The sizes of the two rings are powers of two, and `buffers` is for fill(). The first socket registers the
    /// memory, and the others share it with that one.
    [[nodiscard]] bool open(const XdpSocket* first, std::uint32_t rx_packets, std::uint32_t tx_packets,
                            std::uint32_t buffers);
    /// Gives the kernel its empty buffers. A driver fills the card's ring within bind(), so this comes first. False:
    /// the pool has too few.
    [[nodiscard]] bool fill(std::uint32_t buffers);
    /// Unless it `must_copy`, the card receives straight into the pool if its driver can do that.
    [[nodiscard]] bool bind(int interface_index, std::uint32_t queue, const XdpSocket* first, bool must_copy);
    /// Has each idle receive() run the driver, which then need not wait for an interrupt. Needs Linux 5.11.
    void poll_driver(int budget);

    [[nodiscard]] int descriptor() const { return socket_.get(); }
    [[nodiscard]] bool is_zero_copy() const;
    void add_to(DeviceStats& stats) const;

    std::uint16_t receive(rte_mbuf** packets, std::uint16_t room);
    std::uint16_t send(rte_mbuf** packets, std::uint16_t count);

private:
    static constexpr std::uint32_t kBurstMost = 64;

    template <typename Entry, typename Ring>
    [[nodiscard]] bool map(Ring& ring, std::uint64_t which, const xdp_ring_offset& layout, std::uint32_t size);
    [[nodiscard]] bool lend_buffers(std::uint32_t count);
    void wake_driver() const;
    void flush();
    void free_sent();

    XdpMemory& memory_;
    std::uint32_t sending_ = 0;  ///< packets whose completion is outstanding
    bool polls_driver_ = false;
    bool has_unsent_ = false;
    bool is_bound_ = false;
    xsk_ring_cons rx_{};
    xsk_ring_prod fill_{};
    xsk_ring_prod tx_{};
    xsk_ring_cons completions_{};
    os::Descriptor socket_;
    Count rx_packets_;
    Count rx_bytes_;
    Count rx_no_buffer_;
    Count tx_packets_;
    Count tx_bytes_;
    std::vector<std::span<std::byte>> mappings_;
};

/// A worker's sockets. It receives from all of them in turn, and sends through the first.
class alignas(processor::kLineBytesMax) XdpQueuePair {
public:
    void add(XdpSocket& socket) { sockets_.push_back(&socket); }
    /// See use_own_bursts(). `pairs` points to objects of this class.
    static void serve(std::uint16_t port_id, void** pairs);

    std::uint16_t receive(rte_mbuf** packets, std::uint16_t room);
    std::uint16_t send(rte_mbuf** packets, std::uint16_t count) { return sockets_.front()->send(packets, count); }

private:
    std::vector<XdpSocket*> sockets_;
    std::size_t next_ = 0;
};

}  // namespace bowline::dataplane::dpdk
