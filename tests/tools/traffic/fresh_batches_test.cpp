#include "tools/traffic/fresh_batches.hpp"

#include <chrono>
#include <cstddef>

#include <gtest/gtest.h>

namespace bowline::tools {
namespace {

TEST(FreshBatches, FollowWhatTheReaderTakesInTheLag) {
    using std::chrono::microseconds;
    FreshBatches batches(std::chrono::milliseconds(100), 2048);
    FreshBatches::Clock::time_point now;
    const auto settled_at = [&](microseconds per_byte) {
        for (int i = 0; i < 20; ++i) {
            batches.on_write(batches.bytes(), now);
            batches.on_room(now += per_byte * static_cast<int>(batches.bytes()));
        }
        return batches.bytes();
    };
    EXPECT_EQ(batches.bytes(), 1U);
    EXPECT_EQ(settled_at(microseconds(1)), 2048U);
    const std::size_t slow = settled_at(microseconds(1000));
    EXPECT_TRUE(slow >= 25 && slow <= 100) << slow;
    EXPECT_EQ(settled_at(microseconds(1'000'000)), 1U);
}

}  // namespace
}  // namespace bowline::tools
