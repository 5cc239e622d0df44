#pragma once

#include <cstdint>
#include <vector>

#include "sim/clock.hpp"
#include "sim/scenario/scenario.hpp"

namespace bowline::sim {

/// The part that topics play in a random scenario.
struct TopicPlan {
    std::vector<Setting> settings;
    std::vector<Action> actions;  ///< to be sorted in behind the others of the same time
    std::vector<Action> finale;   ///< for when all faults have been lifted
};

/// A quarter of the seeds have topics alone, an eighth have them with journals, and one in 26 has a recorder.
/// `others`: the scenario's actions, whose faults lie within `active`.
[[nodiscard]] TopicPlan plan_topics(std::uint64_t seed, NodeId nodes, const std::vector<Action>& others,
                                    Duration active);
/// The same, but never empty.
[[nodiscard]] TopicPlan plan_any_topics(std::uint64_t seed, NodeId nodes, const std::vector<Action>& others,
                                        Duration active);

/// In some seeds, the nodes without a journal ask about closed topics, and answer for theirs (R56).
void plan_inquiries(std::uint64_t seed, TopicPlan& plan);
/// In some seeds, subscribers free their feeds as soon as they can (R49).
void plan_freed_feeds(std::uint64_t seed, TopicPlan& plan);

}  // namespace bowline::sim
