#include "dataplane/dpdk/dpdk_port.hpp"

#include "dataplane/dpdk/cards/rx_timestamps.hpp"

namespace bowline::dataplane::dpdk {

std::uint32_t DpdkPort::waited_ns(Packet* p) { return RxTimestamps::waited_ns(mbuf(p)); }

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
