#include "bench/command/side_by_side.hpp"

#include <algorithm>
#include <filesystem>

#include <gtest/gtest.h>

#include "bench/command/page.hpp"
#include "bench/command/report.hpp"
#include "tests/bench/command/samples.hpp"
#include "tools/process/child_process.hpp"
#include "tools/process/temporary_folder.hpp"

namespace bowline::tools {
namespace {

std::vector<BenchSeries> cold_starts(const BenchSetup& ends, const std::vector<std::string>& compare = {}) {
    return side_by_side_series(BenchCase::Suite::cold_start, {.with_host = true, .with_udp = true}, ends,
                               *compared_programs(compare));
}

std::string names_in(const BenchSeries& series) {
    std::string names;
    for (const PeerSeries& one : series.peers) {
        names += one.peer.name + ";";
    }
    return names;
}

Sample cold_sample(unsigned p50, double distance = 200) {
    Sample sample{round_trips(p50), {distance, distance}};
    sample.figures.update({{"setting", "s"}, {"lost", 0}});
    sample.figures["histogram_ns"] = Json::array({Json::array({p50, 990}), Json::array({p50 * 5, 10})});
    return sample;
}

/// Unicast takes 400 ns, and the peers 500, 600, and so on.
BenchSeries measured_on_host(std::size_t rounds) {
    BenchSeries series = cold_starts({}, {"<X>=/bin/sh"}).front();
    for (std::size_t round = 0; round < rounds; ++round) {
        BenchPair& pair = series.pairs.emplace_back(BenchPair{round, cold_sample(300), cold_sample(400), {}, {}});
        for (unsigned i = 0; i < series.peers.size(); ++i) {
            pair.peers.emplace_back(cold_sample(500 + 100 * i));
        }
    }
    return series;
}

TEST(BenchSideBySide, EachMediumHasItsWaysAndMulticastStaysInOurNamespaces) {
    BenchSetup ends;
    EXPECT_EQ(names_in(cold_starts(ends).at(2)), "topic;topic, journal;");
    ends.namespaces = "ns";
    const std::vector<BenchSeries> series = cold_starts(ends, {"X=/bin/sh"});
    EXPECT_EQ(names_in(series.at(0)),
              "topic;topic, journal;unicast, prefault;topic, prefault;topic, journal, prefault;X;");
    EXPECT_EQ(names_in(series.at(1)), "topic;topic, journal;topic, multicast;");
    EXPECT_EQ(names_in(series.at(2)), "topic;topic, journal;topic, multicast;X;");
}

TEST(BenchSideBySide, TickToTradeHasAPlainRowAndADeskRowAgainstTheRawDevice) {
    std::vector<BenchSeries> series =
        side_by_side_series(BenchCase::Suite::tick_to_trade, {.with_host = true, .with_virtio = true}, {},
                            *compared_programs({"X=/bin/sh"}));
    ASSERT_EQ(series.size(), 2U);
    EXPECT_EQ(names_in(series.back()), "desk;");
    series.back().pairs.push_back({0, cold_sample(200), cold_sample(300), {}, {cold_sample(400)}});
    const std::string text = case_line(case_report(series.back()));
    for (const char* part : {"virtio tick to trade", "plain", "raw device: 1.50", "desk", "raw device: 2.00"}) {
        EXPECT_NE(text.find(part), std::string::npos) << text;
    }
}

TEST(BenchSideBySide, ARowAtAnotherDistanceAndFewOrdersGetWarnings) {
    const auto warnings_with = [](double desk_distance, unsigned orders) {
        BenchSeries series = side_by_side_series(BenchCase::Suite::tick_to_trade, {}, {}, {}).front();
        series.pairs.assign(5, {0, cold_sample(200), cold_sample(300), {}, {cold_sample(400, desk_distance)}});
        for (BenchPair& pair : series.pairs) {
            pair.engine.figures["count"] = orders;
        }
        return bench_report({series}, {}).at("warnings").dump();
    };
    EXPECT_EQ(warnings_with(200, 1000), "[]");
    EXPECT_NE(warnings_with(600, 1000).find("left out: memif tick to trade 64 B: desk"), std::string::npos);
    EXPECT_NE(warnings_with(200, 999).find("fewer than 1000 orders"), std::string::npos);
}

TEST(BenchSideBySide, AnUnusableFolderIsFoundWithoutCreatingAnything) {
    const TemporaryFolder folder("bowline-test");
    EXPECT_TRUE(can_write_report(folder.path() + "/new/deeper"));
    EXPECT_TRUE(std::filesystem::is_empty(folder.path()));
    ASSERT_TRUE(write_json({}, folder.path(), "report.json"));
    EXPECT_TRUE(can_write_report(folder.path()));
    EXPECT_FALSE(can_write_report(folder.path() + "/report.json"));
    EXPECT_FALSE(can_write_report(folder.path() + "/report.json/below"));
}

TEST(BenchSideBySide, EveryContestantStartsColdAtTheSameRate) {
    for (const BenchSeries& series : cold_starts({}, {"X=/bin/sh"})) {
        EXPECT_FALSE(series.bench_case.takes_turns());
        std::vector all = {raw_commands(series.bench_case, {}), engine_commands(series.bench_case, {})};
        for (const PeerSeries& one : series.peers) {
            all.push_back(peer_commands(one.peer, series.bench_case, {}));
        }
        for (const BenchCommands& commands : all) {
            EXPECT_EQ(std::ranges::count(commands.server, "--cold-start"), 1);
            EXPECT_EQ(std::ranges::count(commands.client, "--cold-start"), 1);
            EXPECT_EQ(std::ranges::count(commands.client, "20000"), 1);
        }
    }
}

TEST(BenchSideBySide, AProgramNeedsANameOfItsOwnAndMustExist) {
    for (const char* wrong :
         {"/bin/sh", "=/bin/sh", "X=", "X=/tmp", "a\nb=/bin/sh", "Topic 2=/bin/sh", "a b=/bin/sh"}) {
        const Result<std::vector<BenchPeer>> refused = compared_programs({"A, B=/bin/sh", wrong});
        ASSERT_FALSE(refused) << wrong;
        EXPECT_TRUE(refused.error().message.starts_with("--compare '"));
    }
}

TEST(BenchSideBySide, ATopicIsComparedWithUnicastOfTheSameSettingsAndDistance) {
    BenchSeries series = measured_on_host(3);
    EXPECT_EQ(series.comparable(), 3U);
    series.pairs.back().peers.front() = cold_sample(9000, 600);
    EXPECT_EQ(series.comparable(), 2U) << "the topic needs another round";
    const Json peers = case_report(series).at("peers");
    EXPECT_EQ(peers.at(0).at("ratios").at("p99"),
              (Json{{"median", 1.25}, {"min", 1.25}, {"max", 1.25}, {"q1", 1.25}, {"q3", 1.25}, {"samples", 2}}));
    EXPECT_EQ(peers.at(3).at("against"), "unicast, prefault");
    EXPECT_DOUBLE_EQ(median(peers.at(3).at("ratios").at("p99")), 800.0 / 700);
}

TEST(BenchSideBySide, AProgramThatAsksForFewSamplesOrSkipsHoldsUpNoCase) {
    BenchSeries series = measured_on_host(3);
    PeerSeries& outside = series.peers.back();
    series.pairs.back().peers.back().reset();
    outside.samples_max = 3;
    EXPECT_EQ(series.comparable(), 2U);
    outside.samples_max = 2;
    EXPECT_EQ(series.comparable(), 3U);
    EXPECT_EQ(case_report(series).at("peers").back().at("name"), "<X>");
    outside.skips = true;
    EXPECT_NE(case_report(series).at("peers").back().at("name"), "<X>");
}

TEST(BenchSideBySide, AProgramWithoutSamplesIsStillDescribed) {
    BenchSeries series = measured_on_host(1);
    series.pairs.back().peers.back().reset();
    EXPECT_EQ(case_report(series).at("peers").back(),
              (Json{{"name", "<X>"}, {"samples", 0}, {"is_bowline", false}, {"against", "unicast"}}));
}

TEST(BenchSideBySide, ForGoodputEveryContestantUsesSocketsOnTheLossyBridge) {
    BenchSetup ends;
    ends.namespaces = "ns";
    std::vector<double> losses;
    for (const BenchSeries& series : side_by_side_series(BenchCase::Suite::goodput, {.with_goodput = true}, ends,
                                                         *compared_programs({"X=/bin/sh"}))) {
        losses.push_back(series.bench_case.loss_percent);
        for (const BenchCommands& commands : {engine_commands(series.bench_case, ends),
                                              peer_commands(series.peers.back().peer, series.bench_case, ends)}) {
            EXPECT_EQ(std::ranges::count(commands.client, "udp"), 1);
            EXPECT_EQ(std::ranges::count(commands.client, "10.79.0.2"), 1);
        }
        EXPECT_EQ(std::ranges::count(raw_commands(series.bench_case, ends).client, "10.79.0.2"), 1);
    }
    EXPECT_EQ(losses, (std::vector<double>{0, 0.1, 1, 5}));
}

TEST(BenchSideBySide, TheReportHasAPartOfItsOwnAPlotAndAFileForEachContestant) {
    BenchContext run;
    run.when = "now";
    run.machine = {{"cpu", "X"}};
    const Json report = bench_report({measured_on_host(2)}, run);
    EXPECT_TRUE(report.at("results").empty());
    EXPECT_TRUE(report.at("comparison").is_null());
    EXPECT_EQ(report.at("cold_start").at("when"), "now");
    EXPECT_NE(case_line(*all_results(report).at(0)).find("p99 against unicast: 1.25"), std::string::npos);
    const std::string page = html_page(report);
    EXPECT_NE(page.find("<title>topic, 99.9%: 2.50 µs</title>"), std::string::npos);
    EXPECT_EQ(page.find("topic, 99.99%"), std::string::npos) << "2,000 round trips do not reach that far";
    EXPECT_EQ(page.find("<X>"), std::string::npos);
    const TemporaryFolder folder("bowline-test");
    ASSERT_TRUE(write_report(report, folder.path()));
    for (const char* name : {"raw-device", "unicast", "topic-journal-prefault", "x"}) {
        EXPECT_TRUE(read_file(folder.path() + "/host-" + name + ".hgrm").ends_with(" 2000]\n")) << name;
    }
}

}  // namespace
}  // namespace bowline::tools
