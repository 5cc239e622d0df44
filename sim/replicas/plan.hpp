#pragma once

#include <cstdint>

#include "sim/scenario/scenario.hpp"

namespace bowline::sim {

/// The seeds from here on, two million of them, have a replicated topic and nothing else. The second million also has
/// what happens to files and what operators do.
inline constexpr std::uint64_t kFirstReplicaSeed = 1'000'001;
inline constexpr std::uint64_t kFirstOperatorSeed = 2'000'001;
/// The last tenth of those has expiry, withdrawals, a service with snapshots, a group and priorities instead.
inline constexpr std::uint64_t kFirstOrderFlowSeed = 2'900'001;
/// The second half of that tenth has both.
inline constexpr std::uint64_t kFirstOperatedGroupSeed = 2'950'001;
[[nodiscard]] constexpr bool is_replica_seed(std::uint64_t seed) {
    return seed >= kFirstReplicaSeed && seed < kFirstOperatorSeed + 1'000'000;
}

/// Replicas, submitters and subscribers, with crashes, power cuts, partitions, pauses and a record store that fails.
/// All faults end, and the topic must then commit and deliver everything.
[[nodiscard]] Scenario make_replica_scenario(std::uint64_t seed);

}  // namespace bowline::sim
