#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "topics/poll/figures.hpp"
#include "topics/replicas/figures.hpp"

namespace bowline::engine {

/// How full one of a node's tables is. The metrics, `ctl limits`, `doctor` and `stat` show every such table, so a new
/// one needs only a line in table_uses(), and a row in MONITORING.md.
struct TableUse {
    static constexpr std::string_view kConfiguredPeers = "configured_peers";
    /// By default, that table has 16 spare slots for any number of peers. With fewer than this, 80% of those are gone.
    static constexpr std::uint64_t kSparePeersMin = 4;

    /// As the alert BowlineTableFilling judges it.
    [[nodiscard]] bool is_filling() const {
        return 100 * used >= 80 * limit && (table != kConfiguredPeers || used + kSparePeersMin > limit);
    }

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
std::vector<TableUse> table_uses(const EngineTables& engine, const topics::Figures& figures,
                                 const topics::replicas::Figures& replication);

}  // namespace bowline::engine
