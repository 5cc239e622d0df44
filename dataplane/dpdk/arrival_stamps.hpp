#pragma once

#include <cstdint>

#include "dataplane/dpdk/queue_hooks.hpp"

/// With the setting `arrival_times`, each received mbuf has a field that says when it arrived, in nanoseconds since
/// 1970.
namespace bowline::dataplane::dpdk::arrival_stamps {

/// The device's thread, after each start of the port. With `has_card_clock`, RxTimestamps must have been attached
/// before, and a packet gets the time at which it reached the card. Otherwise it gets the time of its burst. False if
/// mbufs have no room for the field.
[[nodiscard]] bool attach(QueueHooks& hooks, bool has_card_clock);

/// Any thread that owns the packet. Both need an earlier attach().
[[nodiscard]] std::int64_t get(const rte_mbuf* packet);
void set(rte_mbuf* packet, std::int64_t ns);

}  // namespace bowline::dataplane::dpdk::arrival_stamps
