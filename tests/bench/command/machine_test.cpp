#include "bench/command/machine.hpp"

#include <gtest/gtest.h>

#include "bench/command/cpu_watch.hpp"

namespace bowline::tools {
namespace {

TEST(BenchMachine, ReadsTheKernelsListsOfCpus) {
    EXPECT_EQ(cpus_in("0-2,8"), (std::vector<int>{0, 1, 2, 8}));
    EXPECT_EQ(cpus_in("5"), std::vector<int>{5});
    EXPECT_TRUE(cpus_in("").empty());
}

TEST(BenchMachine, WarnsOfABusySiblingAndOfStolenTime) {
    const auto before = cpu_times_in("cpu  1 1 1 1 1 1 1 1 0 0\ncpu0 0 0 0 0 0 0 0 0 0 0\ncpu1 0 0 0 0 0 0 0 0 0 0\n");
    const auto after = cpu_times_in("cpu0 90 0 0 0 0 0 0 10 0 0\ncpu1 20 0 10 70 0 0 0 0 0 0\nintr 5\n");
    ASSERT_EQ(after.size(), 2U);
    const auto warnings = warnings_between(before, after, {0}, {{0, 1}});
    ASSERT_EQ(warnings.size(), 2U);
    EXPECT_NE(warnings[0].find("took CPU 0 away for 10%"), std::string::npos) << warnings[0];
    EXPECT_NE(warnings[1].find("CPU 1, which shares the core of CPU 0, was busy for 30%"), std::string::npos)
        << warnings[1];
    EXPECT_TRUE(warnings_between(before, before, {0}, {{0, 1}}).empty());
}

TEST(BenchMachine, ADeviceOfAnUnknownNodeIsNoWarning) { EXPECT_TRUE(device_warnings(-1, 0).empty()); }

}  // namespace
}  // namespace bowline::tools
