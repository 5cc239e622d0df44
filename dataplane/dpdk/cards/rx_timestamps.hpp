#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <span>

#include "dataplane/dpdk/cards/card_clock.hpp"
#include "dataplane/dpdk/queue_hooks.hpp"
#include "processor/processor.hpp"

namespace bowline::dataplane::dpdk {

/// Turns a card's receive timestamps into the time that each packet has waited for its worker.
///
/// The device's thread compares the two clocks ten times a second. Where the driver cannot read the card's (iavf, and
/// mlx5 beside the kernel) or reads another (ice), a packet does instead: one that the first worker finds right after
/// an empty poll has only just been stamped.
class RxTimestamps {
public:
    // — the device's thread —
    /// Before a port is configured with timestamps. False: packets have no room for them.
    static bool reserve_field();
    /// After each start of the port.
    void attach(std::uint16_t port_id, QueueHooks& hooks);
    /// True when it has just found that the driver's clock is not the one that stamps the packets.
    [[nodiscard]] bool compare_clocks();

    // — any thread —
    /// See DpdkPort::waited_ns().
    static std::uint32_t waited_ns(const rte_mbuf* packet);
    /// How long ago the first queue's latest packet reached the card, if that is known.
    [[nodiscard]] std::optional<std::int64_t> ns_since_arrival() const;
    /// The card's ticks in a second of the host's; 0: not measured.
    [[nodiscard]] double card_hz() const;
    /// By how many parts in a million the card is faster than the host. Known for cards that count nanoseconds.
    [[nodiscard]] std::optional<double> drift_ppm() const;

private:
    enum class Sighting : std::uint8_t { none, wanted, made };

    [[nodiscard]] bool finds_wrong_clock();
    std::optional<ClockPair> read_clocks();
    void publish(const ClockLine& line);
    [[nodiscard]] std::optional<ClockLine> published() const;
    void look_for_sighting(std::span<rte_mbuf*> burst);
    /// Returns when the last packet arrived; 0: unknown.
    [[nodiscard]] std::int64_t convert(std::span<rte_mbuf*> burst);

    std::uint16_t port_id_ = 0;
    CardClock clock_;
    std::int64_t compared_at_ns_ = 0;
    bool asks_driver_ = true;
    unsigned implausible_periods_ = 0;  ///< in a row, between comparisons

    // The line, under a sequence lock. A worker does not wait for it: its burst goes without timestamps.
    alignas(processor::kLineBytesMax) std::atomic<std::uint32_t> sequence_{0};
    std::atomic<std::uint64_t> origin_ticks_{0};
    std::atomic<std::int64_t> origin_ns_{0};
    std::atomic<double> ns_per_tick_{0};
    std::atomic<Sighting> sighting_{Sighting::none};
    // What workers have made of stamps since the last comparison.
    std::atomic<bool> has_plausible_{false};
    std::atomic<bool> has_implausible_{false};

    // Written by the first worker.
    alignas(processor::kLineBytesMax) std::atomic<std::int64_t> arrival_ns_{0};
    std::int64_t polls_ns_[2] = {};  ///< the last two, if they were empty
    ClockPair sighted_;
};

}  // namespace bowline::dataplane::dpdk
