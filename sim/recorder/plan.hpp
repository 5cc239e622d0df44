#pragma once

#include <cstdint>
#include <vector>

#include "protocol/random.hpp"
#include "sim/clock.hpp"
#include "sim/scenario/scenario.hpp"
#include "sim/topics/plan.hpp"

namespace bowline::sim {

/// Topics with journals, of which the second node makes a recording. plan_ingest() for fifteen seeds of sixteen. For a
/// seed that has no other topics; the arguments are those of plan_topics().
[[nodiscard]] TopicPlan plan_recording(std::uint64_t seed, NodeId nodes, const std::vector<Action>& others,
                                       Duration active);
/// The same for any seed.
[[nodiscard]] TopicPlan plan_any_recording(protocol::Random& random, NodeId nodes, const std::vector<Action>& others,
                                           Duration active);

}  // namespace bowline::sim
