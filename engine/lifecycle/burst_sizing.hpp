#pragma once

#include <cstdint>

#include "bowline/config.hpp"
#include "bowline/result.hpp"
#include "engine/lifecycle/sizing.hpp"

namespace bowline::engine {

/// The automatic `rx_descriptors` of a node with live ingests: 16,384 datagrams on each of two lines.
inline constexpr std::uint32_t kBurstPkts = 32'768;

/// What a process can have, in megabytes.
struct MemoryRoom {
    static constexpr std::uint64_t kUnlimited = UINT32_MAX;

    std::uint64_t free_mb = kUnlimited;
    std::uint64_t lockable_mb = kUnlimited;
    bool limits_address_space = false;
    bool uses_hugepages = false;
    std::uint64_t dpdk_mb = kUnlimited;  ///< on the pages that it uses
    const char* dpdk_advice = "";        ///< how to raise that
};

/// size_engine() with the longest automatic `rx_descriptors` that `room` allows. So the larger default never keeps a
/// node from starting, or costs it its huge pages.
Result<Sizing> size_for_bursts(const Config& config, const MemoryRoom& room);

}  // namespace bowline::engine
