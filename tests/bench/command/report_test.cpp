#include "bench/command/report.hpp"

#include <gtest/gtest.h>

#include "bench/command/journal.hpp"
#include "bench/command/page.hpp"
#include "tests/bench/command/samples.hpp"

namespace bowline::tools {
namespace {

BenchContext context() {
    BenchContext context;
    context.when = "now";
    context.machine = {{"cpu", "\"X\""}};
    context.warnings = {"<b>&"};
    return context;
}

TEST(BenchReport, ThePageStandsAloneAndEscapesWhatItQuotes) {
    const Json report = bench_report({series_of({}, {pair_of(1000, 1100)})}, context());
    const std::string page = html_page(report);
    EXPECT_NE(page.find("&lt;b&gt;&amp;"), std::string::npos);
    EXPECT_NE(page.find("&quot;X&quot;"), std::string::npos);
    EXPECT_NE(page.find("<polyline"), std::string::npos);
    EXPECT_NE(page.find("1.10 × the raw device"), std::string::npos);
    for (const char* outside : {"http:", "https:", "<script", "<link", "<img", " src=", "url("}) {
        EXPECT_EQ(page.find(outside), std::string::npos) << outside;
    }
}

TEST(BenchReport, ACaseWithoutValidPairsHasALineAndNoChart) {
    const Json report = bench_report({series_of({}, {pair_of(1000, 1100, {50, 500})})}, context());
    EXPECT_NE(case_line(report.at("results").front()).find("no valid pair"), std::string::npos);
    EXPECT_EQ(html_page(report).find("<polyline"), std::string::npos);
}

TEST(BenchReport, SaysWhatFailedAndHowFewPairsThereAre) {
    BenchSeries broken = series_of({}, {});
    broken.failure = "the device is gone";
    broken.peers = {{{"ENet", "/p", {}, true, true, 1}, "no library"}};
    const std::string warnings = bench_report({broken}, context()).at("warnings").dump();
    EXPECT_NE(warnings.find("the device is gone"), std::string::npos);
    EXPECT_NE(warnings.find("ENet failed: no library"), std::string::npos);
    EXPECT_NE(warnings.find("1 of 1 results have fewer than 5 valid pairs"), std::string::npos);
}

TEST(BenchReport, AnIncompleteOneSaysSo) {
    BenchContext run = context();
    EXPECT_EQ(bench_report({}, run).at("complete"), true);
    run.is_complete = false;
    const Json report = bench_report({}, run);
    EXPECT_EQ(report.at("complete"), false);
    EXPECT_NE(html_page(report).find("<ul><li>incomplete: "), std::string::npos);
}

TEST(BenchReport, TheJournalHasRatiosWithinItsPairsAndItsOwnOrigin) {
    const Json pairs = Json::parse(R"([{"engine":3e3,"raw":2e3},{"engine":4e3,"raw":4e3},{"engine":9e3,"raw":3e3}])");
    const Json one = journal_case("journal x", "a sync", "ns", pairs);
    EXPECT_EQ(journal_line(one), "journal x: 4.00 us; a sync: 3.00 us; 1.50 x (1.00 to 3.00)");
    BenchContext with_journal = context();
    with_journal.journal = {{"file_system", "XFS"}, {"cases", Json::array({one})}};
    Json report = bench_report({}, with_journal);
    EXPECT_EQ(report.at("journal").at("when"), "now");
    EXPECT_NE(html_page(report).find("<td>journal x</td>"), std::string::npos);
    report.erase("journal");
    EXPECT_EQ(html_page(report).find("Journal"), std::string::npos);
}

TEST(BenchReport, ManyPeersAndLossHaveTheirCharts) {
    BenchCase easy;
    easy.medium = BenchCase::Medium::bridge;
    easy.kind = BenchCase::Kind::offered_rate;
    BenchContext with_scale = context();
    with_scale.scale = {{"points",
                         {{{"peers", 1},
                           {"alone_ns", 400.0},
                           {"idle_ns", 400.0},
                           {"active_ns", 400.0},
                           {"idle_ratio", 1.0},
                           {"active_ratio", 1.0}},
                          {{"peers", 1024},
                           {"alone_ns", 400.0},
                           {"idle_ns", 404.0},
                           {"active_ns", 500.0},
                           {"idle_ratio", 1.01},
                           {"active_ratio", 1.25}}}}};
    const std::string page = html_page(bench_report({series_of({}, {pair_of(1000, 1100)})}, with_scale));
    EXPECT_NE(page.find("no device, active, 1024: 1.25 ×"), std::string::npos);
    EXPECT_NE(page.find("computed without a device"), std::string::npos);
}

}  // namespace
}  // namespace bowline::tools
