#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "dataplane/count.hpp"
#include "protocol/multicast/packets.hpp"

namespace bowline::dataplane::multicast {

/// How a topic gets to a subscriber.
enum class Way : std::uint8_t {
    unicast,      ///< one of the two has no multicast, the log is shared, or the subscriber's packets are too small
    unheard,      ///< by unicast, since the subscriber has not heard the group, or not since it has fallen out
    catching_up,  ///< by unicast, until it and the channel are level
    multicast,
};

/// As the enumerator; static storage.
[[nodiscard]] constexpr const char* name_of(Way way) {
    constexpr std::array kNames{"unicast", "unheard", "catching_up", "multicast"};
    return kNames[static_cast<std::uint8_t>(way)];
}

template <typename Number>
struct Tally {
    /// At a subscriber.
    struct Line {
        Number packets{};  ///< with data
        Number first{};    ///< of those, the ones that came before any other copy
        Number lost{};
    };

    // As a publisher.
    Number tx_packets{};  ///< with data, to groups, on both lines
    Number tx_bytes{};    ///< UDP payload of those, and of beats, repairs and probes
    Number tx_beats{};
    Number tx_repairs{};
    Number tx_probes{};
    Number rx_reports{};
    Number repairs_put_off{};  ///< times that a budget was used up
    Number returns{};          ///< subscribers moved to multicast
    Number fallbacks{};        ///< and from it
    Number breaks{};           ///< a log has overrun its channel
    // As a subscriber.
    Number tx_reports{};
    Number asked{};  ///< packets
    Number rx_repairs{};
    Number rx_duplicates{};
    Number rx_foreign{};  ///< of other clusters, and of topics that are not read
    Number rx_no_room{};
    Number rx_malformed{};
    std::array<Line, protocol::multicast::kLines> lines{};
};

/// A worker's.
struct Counters : Tally<Count> {
    /// Counts up for a first copy on B and down for one on A, within a few packets of 0.
    std::atomic<std::int32_t> lead_of_b{0};
};

/// A node's.
struct Figures : Tally<std::uint64_t> {
    void add(const Counters& worker);
    /// The line that has lately been first more often: 0 for A.
    [[nodiscard]] std::size_t ahead() const { return lead_of_b > 0 ? 1 : 0; }

    std::int64_t lead_of_b = 0;
};

}  // namespace bowline::dataplane::multicast
