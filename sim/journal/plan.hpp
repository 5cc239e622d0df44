#pragma once

#include <cstdint>
#include <vector>

#include "sim/clock.hpp"
#include "sim/scenario/scenario.hpp"
#include "sim/topics/plan.hpp"

namespace bowline::sim {

/// Topics with journals, and what happens to their disks. Empty for five seeds of six. For a seed that plan_topics()
/// has given none; the arguments are the same.
[[nodiscard]] TopicPlan plan_journals(std::uint64_t seed, NodeId nodes, const std::vector<Action>& others,
                                      Duration active);

}  // namespace bowline::sim
