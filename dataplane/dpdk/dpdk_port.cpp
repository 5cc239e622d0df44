#include "dataplane/dpdk/dpdk_port.hpp"

#include "dataplane/dpdk/cards/rx_timestamps.hpp"

namespace bowline::dataplane::dpdk {

std::uint32_t DpdkPort::waited_ns(Packet* p) { return RxTimestamps::waited_ns(mbuf(p)); }

std::uint16_t DpdkPort::rx_while_closing(Packet** packets, std::uint16_t count) {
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
