#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "topics/poll/figures.hpp"

namespace bowline::engine {

/// How full one of a node's tables is. The metrics, `ctl limits`, `doctor` and `stat` show every such table, so a new
/// one needs only a line in table_uses(), and a row in MONITORING.md.
struct TableUse {
    /// Only a reload adds to it, and tells the operator if there is no room. Many peers fill most of it by default.
    static constexpr std::string_view kConfiguredPeers = "configured_peers";

    /// As the alert BowlineTableFilling judges it.
    [[nodiscard]] bool is_filling() const { return table != kConfiguredPeers && 100 * used >= 80 * limit; }

    std::string_view table;
    std::uint64_t used = 0;
    std::uint64_t limit = 0;  ///< not 0
    std::string_view advice;
    std::string topic = {};  ///< if each topic has such a table
};

/// The tables outside the topics layer.
struct EngineTables {
    bool discovers_peers = false;
    std::uint64_t peers = 0;
    std::uint64_t peers_max = 0;
    std::uint64_t held = 0;
    std::uint64_t held_max = 0;
};

/// Of the tables that each topic has, the fullest comes first, and only those that are filling follow. Pure.
std::vector<TableUse> table_uses(const EngineTables& engine, const topics::Figures& figures);

}  // namespace bowline::engine
