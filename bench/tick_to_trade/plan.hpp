#pragma once

// What a trader asks of the exchange, and what the exchange answers. These travel as they lie in memory, so
// a change of one needs a new tag.
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string>
#include <type_traits>

namespace bowline::bench {

/// The NIC trial uses only the first two, because the other host may run an earlier release.
enum class TradingSetup : std::uint64_t {
    plain,
    desk,
    rare_orders,    ///< like plain, but nearly all ticks only update an OrderBook
    after_silence,  ///< like plain, with a long pause before each tick
};

struct TradingPlan {
    std::uint64_t tag = 0x3130'6E61'6C70'7432;
    TradingSetup setup = TradingSetup::plain;
    std::int64_t time_ns = 0;
    std::int64_t first_wait_ns = 0;  ///< for the first order
    std::int64_t wait_ns = 0;        ///< for each later one
};

/// More ticks after those of the plan. The answer is an ExchangeReport, which has times only if `reports`.
struct TradingTurn {
    std::uint64_t tag = 0x3130'6E72'7574'7432;
    std::int64_t lead_ns = 0;  ///< not timed
    std::int64_t time_ns = 0;
    std::uint64_t reports = 0;  ///< 1: the times since the last such report

    static TradingTurn of(double lead_seconds, double seconds) {
        return {.lead_ns = static_cast<std::int64_t>(lead_seconds * 1e9),
                .time_ns = static_cast<std::int64_t>(seconds * 1e9)};
    }
};

struct ExchangeReport {
    enum class End : std::uint64_t { finished, no_raw_frames, no_first_order, orders_ceased, wrong_order, interrupted };

    std::uint64_t tag = 0x3130'7472'7072'7432;
    End end = End::finished;
    std::uint64_t datagrams = 0;  ///< of all feeds and lines
    std::uint64_t ticks = 0;      ///< those that want an order
    std::uint64_t orders = 0;
    std::uint64_t timed = 0;  ///< the orders after the warm-up
    std::uint64_t p50_ns = 0;
    std::uint64_t p90_ns = 0;
    std::uint64_t p99_ns = 0;
    std::uint64_t p999_ns = 0;
    std::uint64_t max_ns = 0;

    /// Why the exchange has not finished; empty if it has.
    [[nodiscard]] std::string failure() const;
    /// The same on a link that loses nothing, where every tick must have its order.
    [[nodiscard]] std::string failure_or_loss() const;
    /// The members of a JSON object, without its braces.
    [[nodiscard]] std::string json_fields() const;
};

/// Nullopt unless the message is a `Record`: a TradingPlan, a TradingTurn or an ExchangeReport.
template <typename Record>
std::optional<Record> read_tagged(std::span<const std::byte> message) {
    static_assert(std::has_unique_object_representations_v<Record>);
    if (message.size() != sizeof(Record)) {
        return std::nullopt;
    }
    Record record;
    std::memcpy(&record, message.data(), sizeof record);
    return record.tag == Record().tag ? std::optional(record) : std::nullopt;
}

}  // namespace bowline::bench
