#include "bench/command/distribution.hpp"

#include <gtest/gtest.h>

#include "tests/bench/command/samples.hpp"

namespace bowline::tools {
namespace {

TEST(BenchDistribution, PoolsSamplesAndFindsEachPercentile) {
    const Json first = Json::parse("[[100,9000],[500,900]]");
    const Json second = Json::parse("[[500,80],[7000,19],[90000,1]]");
    const Json distribution = distribution_of("x", {&first, &second});
    EXPECT_EQ(distribution.at("count"), 10'000);
    EXPECT_EQ(latency_at(distribution, 0), 100);
    EXPECT_EQ(latency_at(distribution, 90), 100);
    EXPECT_EQ(latency_at(distribution, 99), 500);
    EXPECT_EQ(latency_at(distribution, 99.9), 7000);
    EXPECT_EQ(latency_at(distribution, 100), 90'000);
    EXPECT_TRUE(distribution_of("x", {}).is_null());
}

TEST(BenchDistribution, IsWrittenAsHdrHistogramDoes) {
    const Json histogram = Json::parse("[[1000,1],[3000,1]]");
    EXPECT_EQ(hgrm_text(distribution_of("x", {&histogram})),
              "       Value     Percentile TotalCount 1/(1-Percentile)\n"
              "\n"
              "       1.000 0.000000000000          1           1.00\n"
              "       1.000 0.100000000000          1           1.11\n"
              "       1.000 0.200000000000          1           1.25\n"
              "       1.000 0.300000000000          1           1.43\n"
              "       1.000 0.400000000000          1           1.67\n"
              "       1.000 0.500000000000          1           2.00\n"
              "       3.000 1.000000000000          2\n"
              "#[Mean    =        2.000, StdDeviation   =        1.000]\n"
              "#[Max     =        3.000, Total count    =            2]\n");
}

TEST(BenchDistribution, AFileNameHasOnlyLettersDigitsAndHyphens) {
    EXPECT_EQ(file_stem("../Other 1.0, <large>"), "other-1-0-large");
}

}  // namespace
}  // namespace bowline::tools
