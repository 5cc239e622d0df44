// Preloaded, it makes eth0 a card that is found by its MAC address, with a clock that is 200 ppm fast. The pcap driver
// does the work. CARD_RESET_EVERY=N: after each N packets it is deaf until it has been reset. CARD_LINK_AFTER=S: its
// link takes S seconds. CARD_RESETS_IN_A_ROW=N: after its first reset it asks for the next at once, until it has had N,
// and is deaf meanwhile. It prints a line for each reset.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <rte_ethdev.h>
#include <rte_mbuf_dyn.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define REAL(name) ((__typeof__(&(name)))dlsym(RTLD_NEXT, #name))

// DPDK exports these to its drivers.
void* rte_eth_dev_allocated(const char* name);
int rte_eth_dev_callback_process(void* port, enum rte_eth_event_type event, void* result);

static eth_rx_burst_t pcap_receive;
static int stamp_offset;
static uint64_t stamp_flag, started_at, received, reset_every, resets, resets_in_a_row;

static uint64_t setting(const char* name) { return getenv(name) != NULL ? strtoull(getenv(name), NULL, 10) : 0; }

static uint64_t card_ns(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    const uint64_t ns = (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
    return ns + ns / 5000;
}

static void ask_for_reset(void) {
    rte_eth_dev_callback_process(rte_eth_dev_allocated("net_pcap_card"), RTE_ETH_EVENT_INTR_RESET, NULL);
}

static int is_between_resets(void) { return resets != 0 && resets < resets_in_a_row; }

static uint16_t receive(void* queue, struct rte_mbuf** packets, uint16_t room) {
    if (is_between_resets()) {
        return 0;
    }
    if (reset_every != 0 && received >= reset_every) {
        ask_for_reset();
        return 0;
    }
    const uint16_t count = pcap_receive(queue, packets, room);
    for (uint16_t i = 0; i < count; ++i) {
        *RTE_MBUF_DYNFIELD(packets[i], stamp_offset, rte_mbuf_timestamp_t*) = card_ns();
        packets[i]->ol_flags |= stamp_flag;
    }
    received += count;
    return count;
}

int rte_eal_init(int count, char** given) {
    static char* arguments[64];
    memcpy(arguments, given, (size_t)count * sizeof *given);
    arguments[count++] = "--no-pci";
    arguments[count++] = "--vdev=net_pcap_card,iface=eth0";
    return REAL(rte_eal_init)(count, arguments);
}

int rte_eth_macaddr_get(uint16_t port, struct rte_ether_addr* mac) {
    return rte_ether_unformat_addr("02:00:00:00:00:0a", mac);
}

int rte_eth_dev_info_get(uint16_t port, struct rte_eth_dev_info* info) {
    const int result = REAL(rte_eth_dev_info_get)(port, info);
    info->if_index = 0;
    info->rx_offload_capa |= RTE_ETH_RX_OFFLOAD_TIMESTAMP;
    return result;
}

int rte_eth_dev_start(uint16_t port) {
    const int result = REAL(rte_eth_dev_start)(port);
    rte_mbuf_dyn_rx_timestamp_register(&stamp_offset, &stamp_flag);
    pcap_receive = rte_eth_fp_ops[port].rx_pkt_burst;
    rte_eth_fp_ops[port].rx_pkt_burst = receive;
    started_at = card_ns();
    reset_every = setting("CARD_RESET_EVERY");
    resets_in_a_row = setting("CARD_RESETS_IN_A_ROW");
    if (is_between_resets()) {
        ask_for_reset();
    }
    return result;
}

int rte_eth_dev_reset(uint16_t port) {
    received = 0;
    ++resets;
    fputs("moody card: reset\n", stderr);
    return rte_eth_dev_stop(port);
}

int rte_eth_link_get_nowait(uint16_t port, struct rte_eth_link* link) {
    link->link_status = card_ns() - started_at >= setting("CARD_LINK_AFTER") * 1000000000;
    return 0;
}

int rte_eth_read_clock(uint16_t port, uint64_t* ticks) {
    *ticks = card_ns();
    return 0;
}
