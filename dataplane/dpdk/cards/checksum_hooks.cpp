#include "dataplane/dpdk/cards/checksum_hooks.hpp"

#include <rte_ethdev.h>
#include <rte_ip.h>
#include <rte_net.h>
#include <rte_udp.h>

namespace bowline::dataplane::dpdk {
namespace {

/// The checksum field holds the sum of the pseudo-header.
void finish_udp_checksum(rte_mbuf* m, std::uint32_t udp_at) {
    rte_udp_hdr* const udp = rte_pktmbuf_mtod_offset(m, rte_udp_hdr*, udp_at);
    std::uint16_t sum = 0;
    if (udp_at + sizeof *udp <= m->data_len &&
        rte_raw_cksum_mbuf(m, udp_at, rte_be_to_cpu_16(udp->dgram_len), &sum) == 0) {
        udp->dgram_cksum = sum == UINT16_MAX ? sum : static_cast<std::uint16_t>(~sum);
    }
}

void do_without_offload(rte_mbuf* m) {
    if ((m->ol_flags & RTE_MBUF_F_TX_L4_MASK) == RTE_MBUF_F_TX_UDP_CKSUM) {
        finish_udp_checksum(m, static_cast<std::uint32_t>(m->l2_len + m->l3_len));
    }
    m->ol_flags = 0;
}

}  // namespace

void prepare_before_sending(QueueHooks& hooks) {
    hooks.before_sending([](std::uint16_t port, std::uint16_t queue, rte_mbuf** packets, std::uint16_t count, void*) {
        // Holding a refused packet back would block all that follow it, for good.
        for (unsigned done = 0; done < count; ++done) {
            done += rte_eth_tx_prepare(port, queue, packets + done, static_cast<std::uint16_t>(count - done));
            if (done < count) [[unlikely]] {
                do_without_offload(packets[done]);
            }
        }
        return count;
    });
}

void checksum_before_sending(QueueHooks& hooks) {
    hooks.before_sending([](std::uint16_t, std::uint16_t, rte_mbuf** packets, std::uint16_t count, void*) {
        for (unsigned i = 0; i < count; ++i) {
            do_without_offload(packets[i]);
        }
        return count;
    });
}

void finish_received_checksums(QueueHooks& hooks) {
    hooks.after_receiving([](std::uint16_t, std::uint16_t, rte_mbuf** packets, std::uint16_t count, std::uint16_t,
                             void*) {
        for (unsigned i = 0; i < count; ++i) {
            rte_net_hdr_lens lengths{};
            if ((packets[i]->ol_flags & RTE_MBUF_F_RX_L4_CKSUM_MASK) == RTE_MBUF_F_RX_L4_CKSUM_NONE &&
                (rte_net_get_ptype(packets[i], &lengths, RTE_PTYPE_ALL_MASK) & RTE_PTYPE_L4_MASK) == RTE_PTYPE_L4_UDP) {
                finish_udp_checksum(packets[i], std::uint32_t{lengths.l2_len} + lengths.l3_len);
            }
        }
        return count;
    });
}

}  // namespace bowline::dataplane::dpdk
