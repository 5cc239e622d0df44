#include "engine/operate/topic_metrics.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace bowline::engine {
namespace {

using Scrape = std::map<std::string, double>;

/// The series by their names, such as `bowline_subscriber_up t.1 s0`.
Scrape scrape(TopicMetrics& metrics, const TopicsReport& report, std::chrono::minutes time = {}) {
    std::vector<prometheus::MetricFamily> families;
    metrics.add_to(families, report, SeriesLimit::Time(time));
    Scrape series;
    for (const prometheus::MetricFamily& family : families) {
        for (const prometheus::ClientMetric& metric : family.metric) {
            std::string name = family.name;
            for (const prometheus::ClientMetric::Label& label : metric.label) {
                name += ' ' + label.value;
            }
            const bool is_counter = family.type == prometheus::MetricType::Counter;
            EXPECT_TRUE(series.emplace(name, is_counter ? metric.counter.value : metric.gauge.value).second) << name;
        }
    }
    return series;
}

std::size_t series_of_topics(const Scrape& series) {
    return static_cast<std::size_t>(std::count_if(
        series.begin(), series.end(), [](const auto& it) { return it.first.find(" t.") != std::string::npos; }));
}

/// Every topic has 10 messages and a journal.
TopicsReport node_with(int topics, int subscribers, int feeds) {
    TopicsReport report;
    for (int i = 0; i < topics; ++i) {
        TopicsReport::Published& topic = report.published.emplace_back();
        topic.name = "t." + std::to_string(i);
        topic.sent = 10;
        for (int j = 0; j < subscribers; ++j) {
            topic.subscribers.push_back({.peer = "s" + std::to_string(j), .handled = 10, .up = true});
        }
        report.journals.push_back({.name = topic.name, .state = "writing", .error = "", .bytes = 100});
    }
    for (int i = 0; i < feeds; ++i) {
        report.feeds.push_back({.name = "t." + std::to_string(i), .publisher = "p", .state = "open"});
    }
    return report;
}

TEST(TopicMetrics, ANodeAtAllLimitsHasEverySeries) {
    TopicMetrics metrics({});
    const Scrape series = scrape(metrics, node_with(100, 5, 200));
    EXPECT_EQ(series_of_topics(series), 7500U);
    EXPECT_EQ(series.at("bowline_omitted_series"), 0);
}

TEST(TopicMetrics, AThousandTopicsWithManySubscribersHaveNoMore) {
    TopicMetrics metrics({});
    const Scrape series = scrape(metrics, node_with(1000, 50, 5000));
    EXPECT_EQ(series_of_topics(series), 7500U);
    EXPECT_EQ(series.size(), 7500U + 14 + 4 * 50);
    EXPECT_EQ(series.at("bowline_omitted_series"), 1000 * (6 + 15 + 50 * 8) + 5000 * 7 - 7500);
    EXPECT_EQ(series.at("bowline_topic_subscribers t.99"), 50) << "also those without series";
}

TEST(TopicMetrics, IngestsBeyondTheLimitShareWhatTheAlertsNeed) {
    TopicsReport report;
    for (int i = 0; i < 300; ++i) {
        topics::IngestFigures& ingest = report.ingests.emplace_back();
        ingest.topic = "t." + std::to_string(i);
        ingest.lines = {{.address = "a", .packets = 1}, {.address = "b"}};
    }
    report.ingests[200].gaps = 7;
    report.ingests[201].lines[0].malformed = 1;
    report.ingests[202].lines[1].silent_ns = 31'000'000'000;
    TopicMetrics metrics({"t.299"});
    const Scrape series = scrape(metrics, report);
    EXPECT_EQ(series_of_topics(series), 2600U + 26);
    EXPECT_TRUE(series.contains("bowline_ingest_topic_live t.299"));
    EXPECT_EQ(series.at("bowline_omitted_series"), 199 * 26);
    EXPECT_EQ(series.at("bowline_omitted_ingest_gaps_total * *"), 7);
    EXPECT_EQ(series.at("bowline_omitted_ingests_deaf * *"), 1);
    EXPECT_EQ(series.at("bowline_omitted_ingest_dead_lines * *"), 1);
}

TEST(TopicMetrics, ASourceIsLeftUnlessItIsDownOrSilentBesideAnother) {
    using Line = topics::IngestFigures::Line;
    constexpr std::int64_t kHour = 3'600'000'000'000;
    const Line up{.address = "a", .is_source = true};
    const Line silent{.address = "b", .silent_ns = kHour, .is_source = true};
    const Line down{.address = "c", .is_source = true, .is_down = true};
    const Line own{.address = "d"};
    TopicsReport report;
    for (const std::vector<Line>& lines :
         std::vector<std::vector<Line>>{{silent, silent}, {up, silent}, {up, down}, {up, own, own}, {up}, {own, own}}) {
        topics::IngestFigures& ingest = report.ingests.emplace_back();
        ingest.topic = "t." + std::to_string(report.ingests.size());
        ingest.lines = lines;
        for (Line& line : ingest.lines) {
            line.address += std::to_string(&line - ingest.lines.data());
        }
    }
    TopicMetrics metrics({});
    const Scrape series = scrape(metrics, report);
    const std::string name = "bowline_ingest_topic_sources_left t.";
    EXPECT_EQ(series.at(name + "1"), 2);
    EXPECT_EQ(series.at(name + "2"), 1);
    EXPECT_EQ(series.at(name + "3"), 1);
    EXPECT_EQ(series.at(name + "4"), 2);
    EXPECT_FALSE(series.contains(name + "5") || series.contains(name + "6"));
}

TEST(TopicMetrics, ASubscriberThatHasLongGoneHasNoSeries) {
    TopicMetrics metrics({});
    scrape(metrics, node_with(1, 1, 0));
    EXPECT_TRUE(scrape(metrics, {}, std::chrono::minutes(16)).contains("bowline_overall_subscriber_topics s0"));
    EXPECT_FALSE(scrape(metrics, {}, std::chrono::minutes(21)).contains("bowline_overall_subscriber_topics s0"));
}

TEST(TopicMetrics, SumsRememberOnlyTheNamesThatHaveGoneLast) {
    TopicMetrics metrics({});
    const auto sum = [&](int topics) {
        return scrape(metrics, node_with(topics, 0, 0)).at("bowline_overall_topic_messages_published_total");
    };
    EXPECT_EQ(sum(1025), 10'250);
    EXPECT_EQ(sum(1024), 10'250);
    EXPECT_EQ(sum(0), 10'250);
    EXPECT_EQ(sum(1024), 10'250);
    EXPECT_EQ(sum(1025), 10'260);
}

TEST(TopicMetrics, OverallFiguresCoverTopicsBeyondTheLimits) {
    TopicsReport report = node_with(1000, 2, 1000);
    report.published[998].subscribers[1] = {.peer = "s1", .handled = 7, .lag = 3};
    report.published[999].subscribers[1] = {.peer = "s1", .handled = 2, .lag = 8, .blocks = true};
    report.published[999].back_pressured = 4;
    report.journals[997].state = "failed";
    report.journals[998].state = "full";
    report.journals[998].sync_lag_ns = 2'000'000'000;
    report.journals[999] = {.name = "t.999",
                            .state = "full",
                            .error = "",
                            .sync_lag_ns = 1'000'000'000,
                            .written_bytes = 9,
                            .skipped = 5,
                            .read_errors = 6};
    report.feeds[999].missed = 11;
    report.feeds[999].state = "down";
    TopicMetrics metrics({});
    Scrape series = scrape(metrics, report);
    EXPECT_FALSE(series.contains("bowline_journal_full t.999"));
    std::erase_if(series, [](const auto& it) { return !it.first.starts_with("bowline_overall_"); });
    EXPECT_EQ(series, (Scrape{{"bowline_overall_topics", 1000},
                              {"bowline_overall_topic_messages_published_total", 10'000},
                              {"bowline_overall_topic_back_pressured_total", 4},
                              {"bowline_overall_feeds", 1000},
                              {"bowline_overall_feeds_open", 999},
                              {"bowline_overall_feed_messages_missed_total", 11},
                              {"bowline_overall_subscriber_topics s0", 1000},
                              {"bowline_overall_subscriber_topics s1", 1000},
                              {"bowline_overall_subscriber_blocked_topics s0", 0},
                              {"bowline_overall_subscriber_blocked_topics s1", 1},
                              {"bowline_overall_subscriber_handled_messages s0", 10'000},
                              {"bowline_overall_subscriber_handled_messages s1", 9989},
                              {"bowline_overall_subscriber_max_lag_messages s0", 0},
                              {"bowline_overall_subscriber_max_lag_messages s1", 8},
                              {"bowline_overall_journal_full_topics", 2},
                              {"bowline_overall_journal_failed_topics", 1},
                              {"bowline_overall_journal_bytes", 99'900},
                              {"bowline_overall_journal_written_bytes_total", 9},
                              {"bowline_overall_journal_max_sync_lag_seconds", 2},
                              {"bowline_overall_journal_messages_skipped_total", 5},
                              {"bowline_overall_journal_read_errors_total", 6}}));
}

TEST(TopicMetrics, ListedTopicsHaveSeriesBesideThoseWithinTheLimits) {
    TopicMetrics metrics({"t.0", "*.999"});
    const Scrape series = scrape(metrics, node_with(1000, 6, 1000));
    EXPECT_EQ(series_of_topics(series), 7500U + 2 * (6 + 15 + 6 * 8 + 7));
    for (const char* const name : {"bowline_topic_keys t.999", "bowline_subscriber_up t.999 s5",
                                   "bowline_feed_open t.999 p", "bowline_journal_full t.999"}) {
        EXPECT_TRUE(series.contains(name)) << name;
    }
    TopicMetrics unlimited({">"});
    EXPECT_EQ(scrape(unlimited, node_with(101, 6, 201)).at("bowline_omitted_series"), 0);
}

TEST(TopicMetrics, NewTopicsAndSubscribersDisplaceNoSeries) {
    TopicMetrics metrics({});
    const Scrape before = scrape(metrics, node_with(90, 5, 150));
    TopicsReport grown = node_with(300, 9, 300);
    std::reverse(grown.published.begin(), grown.published.end());
    std::reverse(grown.feeds.begin(), grown.feeds.end());
    const Scrape after = scrape(metrics, grown);
    for (const auto& [name, value] : before) {
        ASSERT_TRUE(after.contains(name)) << name;
    }
    EXPECT_EQ(series_of_topics(after), 7500U);
}

TEST(TopicMetrics, TheSumOfMissedMessagesBeginsAtZeroAndNeverFalls) {
    const char* const sum = "bowline_overall_feed_messages_missed_total";
    TopicMetrics metrics({});
    EXPECT_EQ(scrape(metrics, {}).at(sum), 0);
    TopicsReport report = node_with(0, 0, 2);
    report.feeds[0].missed = 3;
    report.feeds[1].missed = 4;
    EXPECT_EQ(scrape(metrics, report).at(sum), 7);
    TopicsReport cancelled = report;
    cancelled.feeds.pop_back();
    EXPECT_EQ(scrape(metrics, cancelled).at(sum), 7);
    report.feeds[1].missed = 5;
    EXPECT_EQ(scrape(metrics, report).at(sum), 8);
}

}  // namespace
}  // namespace bowline::engine
