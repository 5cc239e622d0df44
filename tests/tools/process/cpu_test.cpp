#include "tools/process/cpu.hpp"

#include <thread>

#include <gtest/gtest.h>

#include "os/cpus.hpp"

namespace bowline::tools {
namespace {

// Mimics isolated CPUs (isolcpus=), which are outside a process's initial affinity mask.
TEST(CheckCpu, TakesOneThatThisThreadIsNotOnAndLeavesTheThreadWhereItIs) {
    const std::vector<int> cpus = os::allowed_cpus();
    std::thread([&] {
        ASSERT_TRUE(pin_this_thread(cpus.front()));
        EXPECT_TRUE(check_cpu(cpus.back()));
        EXPECT_EQ(os::allowed_cpus(), std::vector<int>{cpus.front()});
    }).join();
}

TEST(CheckCpu, NamesThoseThatThereAre) {
    const std::vector<int> cpus = os::allowed_cpus();
    for (const int nowhere : {1023, 5000, -1}) {
        const Result<void> checked = check_cpu(nowhere);
        ASSERT_FALSE(checked);
        EXPECT_NE(checked.error().message.find("--cpu " + std::to_string(nowhere)), std::string::npos);
        EXPECT_NE(checked.error().message.find("CPUs " + std::to_string(cpus.front())), std::string::npos);
    }
    EXPECT_EQ(os::allowed_cpus(), cpus);
}

}  // namespace
}  // namespace bowline::tools
