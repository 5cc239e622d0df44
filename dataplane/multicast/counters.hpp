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
    unicast,      ///< one node has no multicast, the log is shared, or the subscriber's packets are too small
    unheard,      ///< by unicast, until the subscriber reports that it receives the multicast group
    catching_up,  ///< by unicast, until the subscriber and the channel are at the same message
    multicast,
};

/// Returns the enumerator's name, which has static storage.
[[nodiscard]] constexpr const char* name_of(Way way) {
    constexpr std::array kNames{"unicast", "unheard", "catching_up", "multicast"};
    return kNames[static_cast<std::uint8_t>(way)];
}

template <typename Number>
struct CounterSet {
    /// What a subscriber has received on line A or B.
    struct Line {
        Number packets{};  ///< data packets
        Number first{};    ///< data packets that arrived before any other copy
        Number lost{};
    };

    // As a publisher.
    Number tx_packets{};  ///< data packets to multicast groups, on both lines
    Number tx_bytes{};    ///< UDP payload; see Counters::repair_bytes
    Number tx_beats{};
    Number tx_repairs{};  ///< requests that were answered, by unicast or by multicast
    Number tx_shared_repairs{};
    Number tx_probes{};
    Number rx_reports{};
    Number repairs_put_off{};  ///< times that a budget was used up
    Number returns{};          ///< subscribers moved to multicast
    Number fallbacks{};        ///< subscribers moved back to unicast
    Number breaks{};           ///< times that a log overwrote messages before they were sent
    // As a subscriber.
    Number tx_reports{};
    Number asked{};  ///< packets requested in NAKs
    Number rx_repairs{};
    Number rx_duplicates{};
    Number rx_foreign{};  ///< packets of other clusters, and of topics that this node does not read
    Number rx_no_room{};
    Number rx_malformed{};
    std::array<Line, protocol::multicast::kLines> lines{};
};

/// Calls `visit` for each counter, with its public name and its field in each of `sets`.
template <typename Visit, typename... Sets>
void for_each_counter(Visit&& visit, Sets&... sets) {
    visit("multicast_tx_packets", sets.tx_packets...);
    visit("multicast_tx_bytes", sets.tx_bytes...);
    visit("multicast_tx_beats", sets.tx_beats...);
    visit("multicast_tx_repairs", sets.tx_repairs...);
    visit("multicast_tx_shared_repairs", sets.tx_shared_repairs...);
    visit("multicast_repairs_put_off", sets.repairs_put_off...);
    visit("multicast_tx_probes", sets.tx_probes...);
    visit("multicast_rx_reports", sets.rx_reports...);
    visit("multicast_returns", sets.returns...);
    visit("multicast_fallbacks", sets.fallbacks...);
    visit("multicast_breaks", sets.breaks...);
    visit("multicast_tx_reports", sets.tx_reports...);
    visit("multicast_asked", sets.asked...);
    visit("multicast_rx_repairs", sets.rx_repairs...);
    visit("multicast_rx_duplicates", sets.rx_duplicates...);
    visit("multicast_rx_foreign", sets.rx_foreign...);
    visit("multicast_rx_no_room", sets.rx_no_room...);
    visit("multicast_rx_malformed", sets.rx_malformed...);
    visit("multicast_a_packets", sets.lines[0].packets...);
    visit("multicast_a_first", sets.lines[0].first...);
    visit("multicast_a_lost", sets.lines[0].lost...);
    visit("multicast_b_packets", sets.lines[1].packets...);
    visit("multicast_b_first", sets.lines[1].first...);
    visit("multicast_b_lost", sets.lines[1].lost...);
}

/// The counters of one worker.
struct Counters : CounterSet<Count> {
    /// Counts up for a first copy on B and down for one on A, within a few packets of 0.
    std::atomic<std::int32_t> lead_of_b{0};
    /// Of repairs and probes. A worker's `tx_bytes` has only first transmissions and heartbeats, and a node's has both.
    Count repair_bytes;
};

/// The sum over all workers of a node.
struct NodeCounters : CounterSet<std::uint64_t> {
    void add(const Counters& worker) {
        for_each_counter([](const char* /*name*/, std::uint64_t& sum, const Count& count) { sum += count.get(); },
                         *this, worker);
        tx_bytes += worker.repair_bytes.get();
        lead_of_b += worker.lead_of_b.load(std::memory_order_relaxed);
    }
    /// The line that has lately been first more often: 0 for A.
    [[nodiscard]] std::size_t ahead() const { return lead_of_b > 0 ? 1 : 0; }

    std::int64_t lead_of_b = 0;
};

}  // namespace bowline::dataplane::multicast
