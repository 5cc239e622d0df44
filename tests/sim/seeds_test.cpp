// A program of its own, so that the tests of the release build also run it, and both compilers are compared.
#include <cstdint>

#include <gtest/gtest.h>

#include "sim/explore_scenario.hpp"
#include "sim/replicas/plan.hpp"
#include "topics/replicas/frames.hpp"

namespace bowline::sim {
namespace {

std::uint64_t hash_of_seeds(std::uint64_t first, std::uint64_t count) {
    std::uint64_t hash = 0;
    for (std::uint64_t seed = first; seed != first + count; ++seed) {
        hash = topics::replicas::hash_of(format(make_scenario(seed)), hash);
    }
    return hash;
}

// After a change to a planner, put the new numbers here, and run the stage `optimized`.
TEST(Seeds, ASeedIsTheSameScenarioWithEveryCompiler) {
    EXPECT_EQ(hash_of_seeds(1, 500), 10025915987803721424U);
    EXPECT_EQ(hash_of_seeds(kFirstReplicaSeed, 100), 15558139599699556251U);
    EXPECT_EQ(hash_of_seeds(kFirstOperatorSeed, 100), 17529419447244062499U);
}

}  // namespace
}  // namespace bowline::sim
