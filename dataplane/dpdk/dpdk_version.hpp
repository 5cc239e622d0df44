#pragma once

#include <cstdint>
#include <string>

#include <rte_ethdev.h>
#include <rte_telemetry.h>
#include <rte_version.h>

// Every difference between the versions of DPDK, from 22.11 on. No other file asks for the version. DPDK changes its
// ABI every November, so the headers of the build also tell which drivers run.

/// What ethdev gives a port whose driver has no such function, from 25.11. Before that the port has nullptr, and this
/// is nullptr too.
extern "C" [[gnu::weak]] std::uint16_t rte_eth_tx_pkt_prepare_dummy(void* queue, rte_mbuf** packets,
                                                                    std::uint16_t count);

namespace bowline::dataplane::dpdk::version {

#define BOWLINE_DPDK_FROM(year, month) (RTE_VERSION >= RTE_VERSION_NUM(year, month, 0, 0))

/// Of the headers, such as "22.11.11".
inline std::string built() {
    return std::to_string(RTE_VER_YEAR) + (RTE_VER_MONTH < 10 ? ".0" : ".") + std::to_string(RTE_VER_MONTH) + "." +
           std::to_string(RTE_VER_MINOR);
}

// — drivers —

/// The options `owner-uid` and `owner-gid`.
inline constexpr bool kMemifSetsOwner = BOWLINE_DPDK_FROM(23, 3);
/// The queue format of Google's machine types from the third generation on.
inline constexpr bool kGvnicDrivesDqo = BOWLINE_DPDK_FROM(23, 7);
/// Before, the driver accepts any MTU and tells the host 1500.
inline constexpr bool kNetvscSetsMtu = BOWLINE_DPDK_FROM(23, 11);

/// Where memif's private record of a queue may have its interrupt handle. Stable updates (24.11.6 has it, 25.11.0 does
/// not) put a counter in front of it without changing the ABI, so the headers cannot tell which.
inline constexpr std::size_t kMemifInterruptOffsets[] = {56, 64};

/// Whether the driver of a started port wants to see packets before they are sent.
inline bool prepares_packets(std::uint16_t port_id) {
    const eth_tx_prep_t prepare = rte_eth_fp_ops[port_id].tx_pkt_prepare;
    return prepare != nullptr && prepare != rte_eth_tx_pkt_prepare_dummy;
}

// — telemetry —

inline void add_number(rte_tel_data* dictionary, const char* name, std::uint64_t value) {
#if BOWLINE_DPDK_FROM(23, 3)
    rte_tel_data_add_dict_uint(dictionary, name, value);
#else
    rte_tel_data_add_dict_u64(dictionary, name, value);
#endif
}

#undef BOWLINE_DPDK_FROM

}  // namespace bowline::dataplane::dpdk::version
