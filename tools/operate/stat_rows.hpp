#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

namespace bowline::tools {

/// One peer's row in `bowline stat`: per-second rates between two replies; other values from the later reply.
struct StatRow {
    std::string peer;
    bool up = false;
    double sent = 0;      ///< messages sent by the application
    double settled = 0;   ///< messages acknowledged or abandoned
    double received = 0;  ///< messages handed to the application
    double packets_out = 0;
    double packets_in = 0;
    double refused = 0;  ///< back-pressured sends
    double loss = 0;     ///< fraction of the interval's packets declared lost: 0 to 1
    std::int64_t srtt_ns = 0;
    std::uint64_t in_flight = 0;
    std::uint64_t window = 0;  ///< packets allowed in flight
    std::uint64_t queued = 0;
    std::uint64_t unread = 0;
    std::string stalled;  ///< stall reason; empty: not stalled
    std::string latest;   ///< latest event
};

enum class StatOrder : std::uint8_t { name, sent, received, rtt, loss, in_flight, refused, stalled };
/// A sort order's `--sort` name and hotkey.
struct StatOrderName {
    StatOrder order;
    std::string_view word;
    char key;
};
const std::vector<StatOrderName>& stat_orders();
std::optional<StatOrder> stat_order_of(std::string_view word);

/// Builds rows from two `peers` replies taken `seconds` apart. A peer has no rates if it is new, or if its counters
/// went backwards (a different process).
std::vector<StatRow> stat_rows(const nlohmann::ordered_json& before, const nlohmann::ordered_json& after,
                               double seconds);
/// Adds what the node submits to the row of each topic's leader. `rates`: see node_rates().
void add_submissions(std::vector<StatRow>& rows, const nlohmann::ordered_json& rates);
/// Stable sort: numbers descending, names ascending.
void sort_rows(std::vector<StatRow>& rows, StatOrder order);

/// The table. If it is wider than `width`, the columns that matter least are left out; the latest event, which comes
/// last, may be cut off.
std::string stat_text(const std::vector<StatRow>& rows, std::size_t width = SIZE_MAX);
nlohmann::ordered_json stat_json(const std::vector<StatRow>& rows);

}  // namespace bowline::tools
