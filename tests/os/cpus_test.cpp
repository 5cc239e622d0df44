#include "os/cpus.hpp"

#include <thread>
#include <vector>

#include <gtest/gtest.h>

namespace bowline::os {
namespace {

TEST(Cpus, ConfiningAThreadLeavesTheOthersAlone) {
    const std::vector<int> all = allowed_cpus();
    ASSERT_FALSE(all.empty());
    std::thread([&all] {
        const std::vector<int> last = {all.back()};
        EXPECT_TRUE(confine_this_thread(last));
        EXPECT_EQ(allowed_cpus(), last);
        EXPECT_FALSE(confine_this_thread(std::vector{-1, 1 << 20}));
        EXPECT_EQ(allowed_cpus(), last);
    }).join();
    EXPECT_EQ(allowed_cpus(), all);
}

}  // namespace
}  // namespace bowline::os
