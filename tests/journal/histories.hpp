#pragma once

#include <cstdint>
#include <optional>
#include <string>

/// Seeded lives of one log on the simulated disk: appends, gaps, epochs, retention, restarts and every kind of fault,
/// held against a model of what was promised.
namespace bowline::journal::test {

struct HistoryResult {
    std::string failure;        ///< empty if every promise was kept
    std::uint64_t changes = 0;  ///< of the disk
    std::uint64_t messages_read = 0;
    std::uint64_t cuts = 0;  ///< recoveries that left something unsynced behind
    std::uint64_t harm_gaps = 0;
    std::uint64_t early_rolls = 0;
};

/// When the writer starts a segment.
enum class Rolling : std::uint8_t { on_demand, early };

/// `cut_at`: beside the history's own faults, the power fails in that change of the disk.
HistoryResult run_history(std::uint64_t seed, int steps, std::optional<std::uint64_t> cut_at = std::nullopt,
                          Rolling rolling = Rolling::on_demand);

/// The first failure among the histories 1 to `seeds`.
std::string first_failing_history(std::uint64_t seeds);

}  // namespace bowline::journal::test
