#pragma once

#include <cstdint>

#include "sim/clock.hpp"
#include "sim/topics/plan.hpp"

namespace bowline::sim {

/// In a third of the seeds that have topics, gives subscriptions key sets that change and conflation, gives topics
/// timestamps, and closes topics. The faults lie within `active`.
void plan_selections(std::uint64_t seed, Duration active, TopicPlan& plan);

}  // namespace bowline::sim
