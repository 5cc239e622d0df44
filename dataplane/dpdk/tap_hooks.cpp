#include "dataplane/dpdk/tap_hooks.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>

#include <rte_mbuf.h>

namespace bowline::dataplane::dpdk {
namespace {

constexpr std::uint32_t kTappedBytesMax = 16'128;  // the largest MTU of a Device, with its headers

std::uint16_t show_burst(void* tap, rte_mbuf** packets, std::uint16_t count, bool outgoing) {
    std::array<std::byte, kTappedBytesMax> joined;  // for a packet that has arrived in pieces
    for (const rte_mbuf* const packet : std::span(packets, count)) {
        const std::uint32_t length = std::min(packet->pkt_len, kTappedBytesMax);
        if (const void* const frame = rte_pktmbuf_read(packet, 0, length, joined.data()); frame != nullptr) {
            static_cast<FrameTap*>(tap)->on_frame({static_cast<const std::byte*>(frame), length}, outgoing);
        }
    }
    return count;
}

}  // namespace

bool TapHooks::set(FrameTap* tap) {
    if (!hooks_.empty()) {
        hooks_.back().withdraw();
    }
    if (tap == nullptr) {
        return true;
    }
    QueueHooks& hooks = hooks_.emplace_back(port_id_, queues_);
    hooks.after_receiving([](std::uint16_t, std::uint16_t, rte_mbuf** packets, std::uint16_t count, std::uint16_t,
                             void* to) { return show_burst(to, packets, count, false); },
                          tap);
    hooks.before_sending([](std::uint16_t, std::uint16_t, rte_mbuf** packets, std::uint16_t count,
                            void* to) { return show_burst(to, packets, count, true); },
                         tap);
    return hooks.complete();
}

}  // namespace bowline::dataplane::dpdk
