#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/scenario/scenario.hpp"
#include "sim/simulation.hpp"

namespace bowline::sim {

/// The result of running a scenario.
struct ScenarioResult {
    std::string failure;                  ///< the first failure; empty on success
    std::uint32_t line = 0;               ///< line of the failing statement; 0: none
    std::vector<std::string> last_trace;  ///< the trace leading up to the failure
    std::uint64_t trace_hash = 0;         ///< covers every packet; equal hashes mean identical runs
    std::uint64_t events = 0;
    std::uint64_t accepted = 0;  ///< messages accepted on all nodes
    std::uint64_t delivered = 0;
    std::uint64_t reported = 0;        ///< messages reported undelivered or uncertain
    std::uint64_t topic_accepted = 0;  ///< messages published or submitted
    std::uint64_t topic_messages = 0;  ///< handed to subscribers
    std::uint64_t topic_gaps = 0;
    std::uint64_t replayed = 0;  ///< of those messages, from a journal
    std::uint64_t rewinds = 0;
    [[nodiscard]] bool ok() const { return failure.empty(); }
};

struct ScenarioOptions {
    Simulation::Trace trace;      ///< receives every packet and decision
    std::size_t last_lines = 20;  ///< trace lines kept from rerunning a failure, excluding heartbeats
};

/// Runs a scenario on the production worker and controller, under the oracle: a contract violation fails it regardless
/// of its expectations. Deterministic. `arena` supports one run at a time.
[[nodiscard]] ScenarioResult run_scenario(const Scenario& scenario, Arena& arena, const ScenarioOptions& options = {});

/// `FILE: ok`, or `FILE:LINE: what was wrong` followed by the last lines of the trace.
[[nodiscard]] std::string report(const std::string& file, const ScenarioResult& result);

}  // namespace bowline::sim
