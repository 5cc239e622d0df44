#include "bench/command/statistics.hpp"

#include <gtest/gtest.h>

#include "tests/bench/command/samples.hpp"

namespace bowline::tools {
namespace {

TEST(BenchStatistics, SummaryIsMedianLeastLargestAndMiddleHalf) {
    EXPECT_EQ(summary_of({3, 1, 9, 2, 4}),
              (Json{{"median", 3.0}, {"min", 1.0}, {"max", 9.0}, {"q1", 2.0}, {"q3", 4.0}}));
    EXPECT_EQ(summary_of({4, 1, 2, 3}).at("median"), 2.5);
    EXPECT_TRUE(summary_of({}).is_null());
}

TEST(BenchStatistics, ARatioIsTakenWithinEachPair) {
    const Json report = case_report(series_of({}, {pair_of(1000, 1100), pair_of(2000, 2600), pair_of(1000, 1200)}));
    EXPECT_DOUBLE_EQ(report.at("ratios").at("p50").at("median"), 1.2);
    EXPECT_DOUBLE_EQ(report.at("ratios").at("p50").at("min"), 1.1);
    EXPECT_DOUBLE_EQ(report.at("ratios").at("p50").at("max"), 1.3);
    EXPECT_EQ(report.at("engine").at("rtt_ns").at("p50").at("median"), 1200.0);
    EXPECT_EQ(report.at("raw").at("rtt_ns").at("p50").at("median"), 1000.0);
}

TEST(BenchStatistics, EverySteadyCoreDistanceHasAClass) {
    EXPECT_EQ(pair_of(1, 1, {45, 52}).cores(), CoreClass::adjacent);
    EXPECT_EQ(pair_of(1, 1, {130, 140}).cores(), CoreClass::near);
    EXPECT_EQ(pair_of(1, 1, {290, 305}).cores(), CoreClass::near) << "steady, although it straddles a border";
    EXPECT_EQ(pair_of(1, 1, {550, 900}).cores(), CoreClass::far);
    EXPECT_EQ(pair_of(1, 1, {}).cores(), CoreClass::remote);
    EXPECT_EQ(pair_of(1, 1, {135, 550}).cores(), CoreClass::unsteady);
    EXPECT_EQ(pair_of(1, 1, {4e6, 4e6}).cores(), CoreClass::unsteady);
    BenchPair moved_in_between = pair_of(1, 1, {135, 135});
    moved_in_between.raw.core_distance_ns = {550, 550};
    EXPECT_EQ(moved_in_between.cores(), CoreClass::unsteady);
}

TEST(BenchStatistics, EachClassIsReportedApartAndTheLargestLeads) {
    const Json report = case_report(series_of(
        {}, {pair_of(500, 750, {135, 135}), pair_of(2000, 2200, {550, 550}), pair_of(2000, 2200, {550, 550})}));
    EXPECT_EQ(report.at("valid_pairs"), 3);
    EXPECT_EQ(report.at("cores"), "far");
    EXPECT_DOUBLE_EQ(report.at("ratios").at("p50").at("max"), 1.1);
    ASSERT_EQ(report.at("classes").size(), 2U);
    EXPECT_EQ(report.at("classes").at(0).at("cores"), "near");
    EXPECT_DOUBLE_EQ(report.at("classes").at(0).at("ratios").at("p50").at("median"), 1.5);
    EXPECT_NE(case_line(report).find("1.50 (1.50 to 1.50) [near cores, n=1]\n"), std::string::npos);
    EXPECT_TRUE(case_line(report).ends_with("1.10 (1.10 to 1.10) [far cores, n=2]"));
}

TEST(BenchStatistics, ATopicIsHeldAgainstTheEngineOfItsPairIfTheCoresStayed) {
    BenchSeries series = series_of({}, {pair_of(900, 1000), pair_of(900, 2000), pair_of(900, 1000)});
    EXPECT_TRUE(case_report(series).at("topic").is_null());
    const auto ways = [](double topic) {
        return Json{{"topic", round_trips(topic)}, {"unicast", round_trips(2000)}, {"one_stopped", round_trips(3000)}};
    };
    series.pairs[0].topic = Sample{ways(1500), {300, 300}};
    series.pairs[1].topic = Sample{ways(2000), {300, 300}};
    series.pairs[2].topic = Sample{ways(100), {50, 50}};
    const Json report = case_report(series);
    const Json& topic = report.at("topic");
    EXPECT_EQ(topic.at("samples"), 2);
    EXPECT_EQ(topic.at("rtt_ns").at("p50"), summary_of({1500, 2000}));
    EXPECT_EQ(topic.at("ratio"), summary_of({1.5, 1}));
    EXPECT_EQ(topic.at("unicast_ratio"), summary_of({2, 1}));
    EXPECT_EQ(topic.at("one_stopped_ratio"), summary_of({2, 1.5}));
    EXPECT_NE(case_line(report).find("against unicast: 1.25 (1.00 to 1.50); beside a stopped subscriber: 1.75"),
              std::string::npos);
}

TEST(BenchStatistics, LatencyUnderLossIsTheP99BeyondTheLosslessMedian) {
    const BenchSeries lossless = series_of({}, {pair_of(9000, 10'000)});
    BenchCase lossy;
    lossy.loss_percent = 1;
    const Json report = case_report(series_of(lossy, {pair_of(9000, 11'000)}), &lossless);
    EXPECT_EQ(report.at("baseline").at("p99_added_ns").at("median"), 23'000.0);
    EXPECT_NE(case_line(report).find("p99 33"), std::string::npos);
}

TEST(BenchStatistics, UnsteadyPairsAreDiscardedAndCounted) {
    BenchSeries series = series_of({}, {pair_of(1000, 1100), pair_of(1000, 9000, {300, 50})});
    series.pairs.front().raw.discarded = 2;
    const Json report = case_report(series);
    EXPECT_EQ(report.at("valid_pairs"), 1);
    EXPECT_EQ(report.at("discarded_pairs"), 1);
    EXPECT_EQ(report.at("discarded_samples"), 3);
    EXPECT_DOUBLE_EQ(report.at("ratios").at("p50").at("max"), 1.1);
    EXPECT_EQ(report.at("pairs").size(), 2U);
    EXPECT_NE(case_line(report).find("1 pairs discarded"), std::string::npos);
}

TEST(BenchStatistics, ALargeMessageIsComparedByBitsAlone) {
    BenchPair pair;
    pair.raw.figures = {{"packets_per_s", 1e6}, {"bits_per_s", 10e9}};
    pair.engine.figures = {
        {"msgs_per_s", 1e3}, {"payload_bits_per_s", 8e9}, {"packets", 1}, {"retransmits", 0}, {"acks", 1}};
    BenchCase bench_case;
    bench_case.kind = BenchCase::Kind::one_way;
    bench_case.size = 1U << 20U;
    const Json large = case_report(series_of(bench_case, {pair}));
    EXPECT_DOUBLE_EQ(large.at("ratios").at("bits").at("median"), 0.8);
    EXPECT_FALSE(large.at("ratios").contains("messages"));
    bench_case.size = 64;
    const Json small = case_report(series_of(bench_case, {pair}));
    EXPECT_DOUBLE_EQ(small.at("ratios").at("messages").at("median"), 0.001);
}

TEST(BenchStatistics, AHardCaseIsComparedWithTheMedianOfItsBaselineAtTheSameDistance) {
    const BenchSeries easy = series_of({}, {pair_of(1000, 1000), pair_of(1000, 3000), pair_of(1, 1, {50, 50})});
    BenchCase crowded;
    crowded.peers = 64;
    BenchSeries hard = series_of(crowded, {pair_of(1000, 2200), pair_of(1000, 2400)});
    const Json report = case_report(hard, &easy);
    EXPECT_EQ(report.at("baseline").at("name"), easy.bench_case.name());
    EXPECT_DOUBLE_EQ(report.at("baseline").at("ratio").at("min"), 1.1);
    EXPECT_DOUBLE_EQ(report.at("baseline").at("ratio").at("max"), 1.2);
}

TEST(BenchStatistics, APeerHasItsFiguresItsSettingAndTheEnginesRatio) {
    BenchSeries series = series_of({}, {pair_of(1000, 1100), pair_of(1000, 1300)});
    series.peers = {{{"one", "/p", {}, true, true, 1U << 20U}, ""}, {{"two", "/p", {}, true, true, 1U << 20U}, "gone"}};
    Sample theirs;
    theirs.figures = round_trips(2200);
    theirs.figures["setting"] = "polled";
    theirs.figures["lost"] = 0;
    theirs.core_distance_ns = {300, 300};
    series.pairs.front().peers = {theirs, std::nullopt};
    const Json peers = case_report(series).at("peers");
    EXPECT_EQ(peers.at(0).at("samples"), 1);
    EXPECT_EQ(peers.at(0).at("setting"), "polled");
    EXPECT_DOUBLE_EQ(peers.at(0).at("engine_ratio").at("median"), 0.5);
    EXPECT_EQ(peers.at(1).at("samples"), 0);
    EXPECT_EQ(peers.at(1).at("failure"), "gone");
}

}  // namespace
}  // namespace bowline::tools
