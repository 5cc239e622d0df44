#pragma once

#include <cstdint>

#include "sim/clock.hpp"
#include "sim/topics/plan.hpp"

namespace bowline::sim {

/// Adds multicast, its faults and more for it to carry to half of the plans that have topics. Faults begin within
/// `active`.
void plan_multicast(std::uint64_t seed, NodeId nodes, Duration active, TopicPlan& plan);

}  // namespace bowline::sim
