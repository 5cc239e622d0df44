#include "dataplane/dpdk/arrival_stamps.hpp"

#include <cstddef>
#include <span>

#include <rte_mbuf.h>
#include <rte_mbuf_dyn.h>

#include "dataplane/dpdk/cards/rx_timestamps.hpp"
#include "os/wall_clock.hpp"

namespace bowline::dataplane::dpdk::arrival_stamps {
namespace {

/// Negative if mbufs have no room.
int field_offset() {
    static constexpr rte_mbuf_dynfield kField{
        .name = "bowline_dynfield_arrival", .size = sizeof(std::int64_t), .align = alignof(std::int64_t), .flags = 0};
    static const int offset = rte_mbuf_dynfield_register(&kField);
    return offset;
}

std::int64_t& field_of(const rte_mbuf* packet) {
    return *RTE_MBUF_DYNFIELD(packet, static_cast<std::size_t>(field_offset()), std::int64_t*);
}

template <bool kHasCardClock>
std::uint16_t stamp_burst(std::uint16_t /*port*/, std::uint16_t /*queue*/, rte_mbuf** packets, std::uint16_t count,
                          std::uint16_t /*room*/, void* /*context*/) {
    const std::int64_t now = count != 0 ? os::unix_time_ns() : 0;
    for (const rte_mbuf* const packet : std::span(packets, count)) {
        field_of(packet) = kHasCardClock ? now - RxTimestamps::waited_ns(packet) : now;
    }
    return count;
}

}  // namespace

bool attach(QueueHooks& hooks, bool has_card_clock) {
    if (field_offset() < 0) {
        return false;
    }
    hooks.after_receiving(has_card_clock ? stamp_burst<true> : stamp_burst<false>);
    return true;
}

std::int64_t get(const rte_mbuf* packet) { return field_of(packet); }

void set(rte_mbuf* packet, std::int64_t ns) { field_of(packet) = ns; }

}  // namespace bowline::dataplane::dpdk::arrival_stamps
