#pragma once

#include <cstddef>
#include <cstdint>

#include <rte_ethdev.h>
#include <rte_ether.h>
#include <rte_ip.h>
#include <rte_mbuf.h>

#include "dataplane/dpdk/arrival_stamps.hpp"
#include "dataplane/dpdk/device.hpp"
#include "dataplane/packet_loop.hpp"
#include "dataplane/port.hpp"
#include "protocol/check.hpp"
#include "protocol/packet.hpp"

namespace bowline::dataplane::dpdk {

/// A queue pair of a DPDK device as a dataplane::Port. A Packet is an rte_mbuf of the device's pool.
///
/// Used by one worker thread, which must hold a WorkerThread (eal.hpp). The Device outlives the port.
class DpdkPort {
public:
    /// An mbuf is reset field by field, which is what makes alloc() slow.
    static constexpr PortTraits kTraits{.stamps_packets = true,
                                        .keeps_arrivals = true,
                                        .allocates_slowly = true,
                                        .unrefs_unshared = true,
                                        .prefetches_device = true};

    explicit DpdkPort(Device& device, std::uint16_t queue = 0)
        : gate_(&device.gate(queue)),
          pool_(device.pool()),
          // A sealed frame always fits the other end's ring buffer, however long its headers are.
          payload_capacity_(device.buffer_bytes() - static_cast<std::uint32_t>(kTxHeadroom)),
          port_id_(device.port_id()),
          queue_(queue),
          tx_checksum_(device.info().tx_checksum_offload),
          rx_checksum_(device.info().rx_checksum_offload),
          rx_timestamps_(device.info().rx_timestamps) {}
    /// Has only the device's pool. Its gate is never open, so the way to a real device needs no other test.
    DpdkPort(Device& device, PacketLoop& loop);

    std::uint16_t rx_burst(Packet** packets, std::uint16_t count) {
        if (!gate_->open()) [[unlikely]] {
            return rx_behind_gate(packets, count);
        }
        return keep_acceptable(packets, rte_eth_rx_burst(port_id_, queue_, mbufs(packets), count));
    }

    std::uint16_t tx_burst(Packet** packets, std::uint16_t count) {
        if (!gate_->open()) [[unlikely]] {
            return tx_behind_gate(packets, count);
        }
        return rte_eth_tx_burst(port_id_, queue_, mbufs(packets), count);
    }

    /// The driver's code, its state for transmitting and a memif's next buffers, which a dry run does not reach.
    void prefetch_device() const;

    Packet* alloc() {
        rte_mbuf* m = rte_pktmbuf_alloc(pool_);
        if (m == nullptr) [[unlikely]] {
            counters_.alloc_failed.add();
        }
        return packet(m);
    }

    static void free(Packet* p) { rte_pktmbuf_free(mbuf(p)); }
    void free_bulk(Packet** packets, std::uint32_t count) { rte_pktmbuf_free_bulk(mbufs(packets), count); }
    static void ref(Packet* p) { rte_mbuf_refcnt_update(mbuf(p), 1); }
    /// free() of one of several references, all of them this thread's.
    void unref_unshared(Packet* p) {
        rte_mbuf_refcnt_set(mbuf(p), static_cast<std::uint16_t>(rte_mbuf_refcnt_read(mbuf(p)) - 1));
    }
    bool exclusive(Packet* p) { return rte_mbuf_refcnt_read(mbuf(p)) == 1; }

    RxFrame rx_frame(Packet* p) {
        const rte_mbuf* m = mbuf(p);
        RxFrame frame{rte_pktmbuf_mtod(m, std::byte*), m->data_len, RxChecksum::unknown, RxChecksum::unknown};
        if (rx_checksum_) {
            frame.ip_checksum = verdict(m->ol_flags, RTE_MBUF_F_RX_IP_CKSUM_GOOD, RTE_MBUF_F_RX_IP_CKSUM_BAD);
            frame.udp_checksum = verdict(m->ol_flags, RTE_MBUF_F_RX_L4_CKSUM_GOOD, RTE_MBUF_F_RX_L4_CKSUM_BAD);
        }
        return frame;
    }

    [[nodiscard]] bool has_timestamps() const { return rx_timestamps_; }
    /// How long a received packet lay in the device before rx_burst() took it; 0: unknown. Needs has_timestamps().
    static std::uint32_t waited_ns(Packet* p);
    /// When a received packet arrived, in nanoseconds since 1970. Needs DeviceOptions::arrival_times. Any thread that
    /// may read the packet.
    static std::int64_t arrival_ns(Packet* p) { return arrival_stamps::get(mbuf(p)); }
    static void set_arrival(Packet* p, std::int64_t ns) { arrival_stamps::set(mbuf(p), ns); }

    std::byte* payload(Packet* p) { return static_cast<std::byte*>(mbuf(p)->buf_addr) + kTxHeadroom; }
    [[nodiscard]] std::uint32_t payload_capacity() const { return payload_capacity_; }

    void seal(Packet* p, std::uint32_t header_bytes, std::uint32_t payload_bytes) {
        BOWLINE_DCHECK(header_bytes <= kTxHeadroom && payload_bytes <= payload_capacity_);
        rte_mbuf* m = mbuf(p);
        m->data_off = static_cast<std::uint16_t>(kTxHeadroom - header_bytes);
        m->data_len = static_cast<std::uint16_t>(header_bytes + payload_bytes);
        m->pkt_len = header_bytes + payload_bytes;
        m->ol_flags = 0;
    }

    void seal_with_checksum(Packet* p, std::uint32_t header_bytes, std::uint32_t payload_bytes) {
        seal(p, header_bytes, payload_bytes);
        rte_mbuf* m = mbuf(p);
        // Find the IP header in our own frame: it follows the VLAN tag, if any.
        const auto* ether = rte_pktmbuf_mtod(m, const std::uint8_t*);
        const bool tagged = ether[12] == 0x81 && ether[13] == 0x00;
        const std::uint32_t ip_at = tagged ? RTE_ETHER_HDR_LEN + RTE_VLAN_HLEN : RTE_ETHER_HDR_LEN;
        const std::uint32_t version = ether[ip_at] >> 4U;
        m->tx_offload = 0;
        m->l2_len = ip_at & 0x7FU;
        m->l3_len = (version == 4 ? (ether[ip_at] & 0x0FU) * 4U : sizeof(rte_ipv6_hdr)) & 0x1FFU;
        m->ol_flags = (version == 4 ? RTE_MBUF_F_TX_IPV4 : RTE_MBUF_F_TX_IPV6) | RTE_MBUF_F_TX_UDP_CKSUM;
    }

    [[nodiscard]] bool checksum_offload() const { return tx_checksum_; }

    [[nodiscard]] const PortCounters& counters() const { return counters_; }

private:
    static rte_mbuf* mbuf(Packet* p) { return reinterpret_cast<rte_mbuf*>(p); }
    static Packet* packet(rte_mbuf* m) { return reinterpret_cast<Packet*>(m); }
    static rte_mbuf** mbufs(Packet** p) { return reinterpret_cast<rte_mbuf**>(p); }
    /// Both flags together (CKSUM_NONE) mean intact data whose checksum a hypervisor has not bothered to fill in.
    static RxChecksum verdict(std::uint64_t flags, std::uint64_t good, std::uint64_t bad) {
        return (flags & good) != 0 ? RxChecksum::good : (flags & bad) != 0 ? RxChecksum::bad : RxChecksum::unknown;
    }
    std::uint16_t rx_behind_gate(Packet** packets, std::uint16_t count);
    std::uint16_t tx_behind_gate(Packet** packets, std::uint16_t count);
    std::uint16_t keep_acceptable(Packet** packets, std::uint16_t count) {
        for (std::size_t i = 0; i != count; ++i) {
            if (!is_whole(mbuf(packets[i]))) [[unlikely]] {
                return sort_out(packets, count);
            }
        }
        return count;
    }
    static bool is_whole(const rte_mbuf* m) { return m->nb_segs == 1 && m->data_len >= RTE_ETHER_HDR_LEN; }
    [[gnu::noinline, gnu::cold]] std::uint16_t sort_out(Packet** packets, std::uint16_t count) {
        std::uint16_t kept = 0;
        for (std::uint16_t i = 0; i < count; ++i) {
            packets[kept] = packets[i];
            kept = static_cast<std::uint16_t>(kept +
                                              (is_whole(mbuf(packets[i])) || join_or_refuse(mbuf(packets[i])) ? 1 : 0));
        }
        return kept;
    }
    /// Frees and counts an unacceptable packet.
    [[gnu::cold]] bool join_or_refuse(rte_mbuf* m);

    PortGate* gate_;
    rte_mempool* pool_;
    std::uint32_t payload_capacity_;
    std::uint16_t port_id_;
    std::uint16_t queue_;
    bool tx_checksum_;
    bool rx_checksum_;
    bool rx_timestamps_;
    PacketLoop* loop_ = nullptr;
    PortCounters counters_;
};

static_assert(Port<DpdkPort>);

}  // namespace bowline::dataplane::dpdk
