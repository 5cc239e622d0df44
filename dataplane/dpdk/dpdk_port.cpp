#include "dataplane/dpdk/dpdk_port.hpp"

#include <bit>
#include <span>
#include <utility>

#include "dataplane/dpdk/cards/rx_timestamps.hpp"

namespace bowline::dataplane::dpdk {

std::uint32_t DpdkPort::waited_ns(Packet* p) { return RxTimestamps::waited_ns(mbuf(p)); }

DpdkPort::DpdkPort(Device& device, PacketLoop& loop) : DpdkPort(device) {
    static constinit PortGate never_open;
    gate_ = &never_open;
    rx_checksum_ = rx_checksum_ || tx_checksum_;
    rx_timestamps_ = false;
    loop_ = &loop;
}

void DpdkPort::prefetch_device() const {
    constexpr std::size_t kCodeBytes = 2048;  // about what a driver's transmit function has
    constexpr std::size_t kQueueBytes = 128;
    if (!gate_->open()) {
        return;
    }
    gate_->memif_rings.touch_next();
    const auto& driver = rte_eth_fp_ops[port_id_];
    for (const auto& [start, bytes] :
         {std::pair(std::bit_cast<const std::byte*>(driver.tx_pkt_burst), kCodeBytes),
          std::pair(std::bit_cast<const std::byte*>(driver.rx_pkt_burst), kCodeBytes),
          std::pair(static_cast<const std::byte*>(driver.txq.data[queue_]), kQueueBytes)}) {
        for (std::size_t at = 0; at < bytes; at += RTE_CACHE_LINE_SIZE) {
            __builtin_prefetch(start + at, 0, 2);
        }
    }
}

std::uint16_t DpdkPort::tx_behind_gate(Packet** packets, std::uint16_t count) {
    if (loop_ != nullptr) {
        return loop_->tx_burst(packets, count);
    }
    gate_->stand_aside();
    return 0;
}

std::uint16_t DpdkPort::rx_behind_gate(Packet** packets, std::uint16_t count) {
    if (loop_ != nullptr) {
        const std::span looped(packets, loop_->rx_burst(packets, count));
        for (Packet* const packet : looped) {
            // As from a card that has checked what its other half has filled in.
            mbuf(packet)->ol_flags = RTE_MBUF_F_RX_IP_CKSUM_GOOD | RTE_MBUF_F_RX_L4_CKSUM_GOOD;
        }
        return static_cast<std::uint16_t>(looped.size());
    }
    if (!gate_->drains()) {
        gate_->stand_aside();
        return 0;
    }
    const std::uint16_t received = rte_eth_rx_burst(port_id_, queue_, mbufs(packets), count);
    gate_->on_drained(received);
    return keep_acceptable(packets, received);
}

bool DpdkPort::join_or_refuse(rte_mbuf* m) {
    // A driver that uses only part of each buffer chains packets that would fit one.
    if (m->pkt_len >= RTE_ETHER_HDR_LEN && rte_pktmbuf_linearize(m) == 0) {
        return true;
    }
    (m->nb_segs != 1 ? counters_.rx_chained : counters_.rx_short).add();
    rte_pktmbuf_free(m);
    return false;
}

}  // namespace bowline::dataplane::dpdk
