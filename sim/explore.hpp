#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "sim/explore_scenario.hpp"
#include "sim/scenario/run.hpp"
#include "sim/simulation.hpp"

namespace bowline::sim {

/// The result of one seed.
struct SeedResult {
    std::uint64_t seed = 0;
    ScenarioResult run;
    [[nodiscard]] bool ok() const { return run.ok(); }
};

/// Runs one seed's scenario. `trace`, if set, receives the scenario and every packet and decision.
[[nodiscard]] SeedResult explore_seed(std::uint64_t seed, Arena& arena, const Simulation::Trace& trace = {});

struct ExploreOptions {
    std::uint64_t first = 1;  ///< first seed
    std::uint64_t last = 1;
    unsigned jobs = 1;  ///< seeds run in parallel, one per thread
    /// Called before each seed, on any thread. Once it returns true, no more seeds start.
    std::function<bool()> stop = {};
};
struct ExploreTotals {
    std::uint64_t seeds = 0;
    std::uint64_t failed = 0;
    std::uint64_t accepted = 0;
    std::uint64_t delivered = 0;
    std::uint64_t reported = 0;
    std::uint64_t events = 0;
    std::uint64_t topic_accepted = 0;
    std::uint64_t topic_messages = 0;
    std::uint64_t topic_gaps = 0;
    std::uint64_t replayed = 0;
    std::uint64_t rewinds = 0;
};

/// Runs all seeds and calls `failed` for each failure, serially, on any thread. A failed internal assertion prints the
/// command to reproduce it and aborts the process.
ExploreTotals explore(const ExploreOptions& options, const std::function<void(const SeedResult&)>& failed);

/// Runs the scenario in its own process and returns the failure; empty if it passes, or if `stop` has returned true.
/// Failed assertions and hangs count as ordinary failures. All other threads must be idle.
[[nodiscard]] std::string failure_of(const Scenario& scenario, const std::function<bool()>& stop = {});

struct Shrunk {
    Scenario scenario;
    std::string failure;
};
/// Shrinks a scenario with that failure to a short one that fails the same way. Each attempt runs in its own process.
/// Once `is_late` returns true, it settles for what it has. Once `stop` does, it returns its arguments.
[[nodiscard]] Shrunk shrink_failure(const Scenario& scenario, const std::string& failure,
                                    const std::function<bool()>& is_late, const std::function<bool()>& stop);

/// The command that reruns this seed and, if it fails, shrinks it and writes the scenario file.
[[nodiscard]] std::string replay_command(std::uint64_t seed);

}  // namespace bowline::sim
