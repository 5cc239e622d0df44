#pragma once

#include <cstdint>
#include <vector>

#include "sim/topics/plan.hpp"

namespace bowline::sim {

/// Topics with journals, and perhaps a recording. Each process of the first node ingests one exchange's feed, which the
/// second node reads. Empty for eleven seeds of twelve. For a seed that has no other topics; the arguments are those of
/// plan_topics().
[[nodiscard]] TopicPlan plan_ingest(std::uint64_t seed, NodeId nodes, const std::vector<Action>& others,
                                    Duration active);

}  // namespace bowline::sim
