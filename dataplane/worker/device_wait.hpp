#pragma once

#include <cstdint>

#include "dataplane/port.hpp"
#include "protocol/mutant.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane {

/// False if device_wait() is 0 for every packet.
template <Port P>
[[nodiscard]] bool measures_waits(P& port) {
    if constexpr (P::kTraits.stamps_packets) {
        return port.has_timestamps();
    }
    return false;
}

/// How long a received packet lay in the device, where the port has timestamps; otherwise 0. That part of a round trip
/// says nothing about the network. A wait within the clocks' error counts as none.
template <Port P>
[[gnu::always_inline]] inline protocol::Duration device_wait(P& port, Packet* packet) {
    if constexpr (P::kTraits.stamps_packets) {
        constexpr std::uint32_t kLeastNs = 2000;
        if (port.has_timestamps() && !protocol::mutated("own_wait_is_congestion")) [[unlikely]] {
            const std::uint32_t waited = port.waited_ns(packet);
            return protocol::Duration::ns(waited >= kLeastNs ? waited : 0);
        }
    }
    return {};
}

}  // namespace bowline::dataplane
