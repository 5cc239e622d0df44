#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/clock.hpp"
#include "sim/topics/plan.hpp"

namespace bowline::sim {

/// In a quarter of the plans that have topics, gives nodes random rules, and changes them while the topics run. Nodes
/// often disagree, and some have no rules. `nodes`: their names.
void plan_permissions(std::uint64_t seed, const std::vector<std::string>& nodes, Duration active, TopicPlan& plan);

}  // namespace bowline::sim
