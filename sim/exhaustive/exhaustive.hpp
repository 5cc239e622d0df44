#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace bowline::sim {

/// How many events of each kind may occur, in any order, in a run of two nodes, A and B.
struct ExhaustiveBudget {
    unsigned messages_a = 3;  ///< from A to B
    unsigned messages_b = 0;  ///< from B to A
    unsigned drops = 2;
    unsigned duplicates = 1;   ///< the copy arrives at any later time, or never
    unsigned delays = 1;       ///< the packet is overtaken, and arrives at any later time, or never
    unsigned closes = 1;       ///< on either side
    unsigned exclusions = 1;   ///< on either side; the peer is readmitted at any later time, or never
    unsigned forgets = 0;      ///< on either side
    unsigned breaks = 1;       ///< total of closes, exclusions and forgets
    unsigned rotations = 1;    ///< on A's connection
    unsigned stalls = 0;       ///< B's application stops; then it takes single items, goes on, exits or is killed
    unsigned withdrawals = 0;  ///< by A: of its latest message, or of the second of three more in one packet
};

/// Parses a budget name, or `key=value,...` with field names as keys. Keys modify the budget "none", or a budget named
/// first. Returns false and sets `error` if `text` is invalid.
[[nodiscard]] bool parse_budget(std::string_view text, ExhaustiveBudget& budget, std::string& error);
[[nodiscard]] std::string format_budget(const ExhaustiveBudget& budget);

struct ExhaustiveOptions {
    ExhaustiveBudget budget;
    std::uint64_t states_max = UINT64_MAX;  ///< the search stops here, incomplete
    /// Explores every event order without matching visited states. For cross-checking with tiny budgets.
    bool every_path = false;
    /// Explores all interleavings of the two nodes' steps, even equivalent ones. For cross-checking.
    bool every_order = false;
    /// Checks, step by step, that two paths to the same state hash behave identically, so that nothing omitted from the
    /// hash matters. A difference is a violation. Several times slower.
    bool check_alike = false;
    /// Called at each new state; returning true ends the search, incomplete.
    std::function<bool()> stop = {};
    /// Called periodically with the number of states so far.
    std::function<void(std::uint64_t states)> progress = {};

    /// There is one slot for a duplicate and one for a delayed packet. If a run can contend for them, the interleaving
    /// of the nodes' steps matters.
    [[nodiscard]] bool reduces() const {
        return !every_order && !every_path && budget.duplicates <= 1 && budget.delays <= 1;
    }
};

struct ExhaustiveResult {
    std::uint64_t states = 0;  ///< distinct states; with every_path, all visits
    std::uint64_t transitions = 0;
    std::uint64_t ends = 0;               ///< quiescent states, ignoring packets set aside
    std::uint64_t depth = 0;              ///< length of the longest path
    std::vector<std::uint64_t> outcomes;  ///< distinct message outcomes at end states, sorted
    bool complete = false;
    double seconds = 0;
    std::string violation;       ///< the first violation found, or empty
    std::vector<unsigned> path;  ///< shortened path to the violation
    [[nodiscard]] bool ok() const { return violation.empty(); }
};

/// Explores every state that two associated nodes can reach within the budget, running the production worker and
/// control code on a network that the explorer controls. docs/internals/SIMULATION.md defines a step and lists what is
/// omitted.
[[nodiscard]] ExhaustiveResult explore_exhaustively(const ExhaustiveOptions& options);

/// Replays one path and continues to an end state, passing each step and packet to `line`. Returns an empty string if
/// there is no violation. An impossible choice ends the run with a message.
[[nodiscard]] std::string replay_path(const ExhaustiveBudget& budget, const std::vector<unsigned>& path,
                                      const std::function<void(const std::string&)>& line);
[[nodiscard]] std::string replay_command(const ExhaustiveBudget& budget, const std::vector<unsigned>& path);

}  // namespace bowline::sim
