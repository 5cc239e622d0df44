#pragma once

// DPDK callbacks that have callgrind count from the driver's return with a packet to its call with the reply.
#include <algorithm>
#include <cstdint>

#include <rte_ethdev.h>
#include <valgrind/callgrind.h>

namespace bowline::tests {

enum class Stage : std::uint8_t { uncounted, awaiting, replying };
inline Stage stage = Stage::uncounted;

inline std::uint16_t on_received(std::uint16_t /*port*/, std::uint16_t /*queue*/, rte_mbuf** /*packets*/,
                                 std::uint16_t count, std::uint16_t /*most*/, void* /*context*/) {
    if (count != 0 && stage == Stage::awaiting) {
        stage = Stage::replying;
        CALLGRIND_TOGGLE_COLLECT;
    }
    return count;
}

/// `kSkipsAcks`: only a packet that is long enough for the reply ends the count, which adds two instructions to it.
template <bool kSkipsAcks>
std::uint16_t on_transmit(std::uint16_t /*port*/, std::uint16_t /*queue*/, rte_mbuf** packets, std::uint16_t count,
                          void* /*context*/) {
    constexpr std::uint32_t kReplyBytesMin = 130;
    if (stage == Stage::replying) {
        CALLGRIND_TOGGLE_COLLECT;
        if (!kSkipsAcks ||
            std::any_of(packets, packets + count, [](const rte_mbuf* it) { return it->pkt_len >= kReplyBytesMin; })) {
            stage = Stage::uncounted;
        } else {
            CALLGRIND_TOGGLE_COLLECT;
        }
    }
    return count;
}

}  // namespace bowline::tests
