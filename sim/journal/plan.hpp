#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "protocol/random.hpp"
#include "sim/clock.hpp"
#include "sim/scenario/scenario.hpp"
#include "sim/topics/plan.hpp"

namespace bowline::sim {

/// Values for `journal_write_delay` and `journal_sync_delay`.
struct PlannedDelays {
    const char* write;
    const char* sync;
};
/// Half of all journals work in rounds.
[[nodiscard]] std::optional<PlannedDelays> plan_delays(protocol::Random& random);

/// Topics with journals, and what happens to their disks. Five seeds of six are left to plan_recording(). For a seed
/// that plan_topics() has given none; the arguments are the same.
[[nodiscard]] TopicPlan plan_journals(std::uint64_t seed, NodeId nodes, const std::vector<Action>& others,
                                      Duration active);
/// The same, but for every seed. At least the first `journals_min` nodes have a journal.
[[nodiscard]] TopicPlan plan_any_journals(std::uint64_t seed, NodeId nodes, const std::vector<Action>& others,
                                          Duration active, NodeId journals_min);

}  // namespace bowline::sim
