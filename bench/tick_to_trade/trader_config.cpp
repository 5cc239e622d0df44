#include "bench/tick_to_trade/trader_config.hpp"

#include <cstdint>

#include <fmt/format.h>

#include "bench/tick_to_trade/feed.hpp"

namespace bowline::bench {

namespace {

IngestConfig ingest_of(std::uint8_t feed, TradingSetup setup) {
    const auto address = [&](FeedLine line) {
        return fmt::format("{}:{}", group_of(feed, line).to_string(), kFeedPort);
    };
    IngestConfig ingest{.topic = fmt::format("feed.{}", feed), .format = "moldudp64", .lines = {address(FeedLine::a)}};
    if (setup == TradingSetup::desk) {
        ingest.lines.push_back(address(FeedLine::b));
    }
    if (feed != kTradedFeed) {  // with `prefault`, the defaults would take 2 GiB
        ingest.history_bytes = ingest.buffer_bytes = 1U << 20U;
    }
    return ingest;
}

}  // namespace

Config trader_config(Config config, TradingSetup setup, const std::string& journal) {
    constexpr int kRules = 20;
    config.ingests = {ingest_of(kTradedFeed, setup)};
    config.permissions.clear();
    config.journal.clear();
    config.journal_topics.clear();
    if (setup != TradingSetup::desk) {
        return config;
    }
    for (std::uint8_t feed = 1; feed < kDeskFeeds; ++feed) {
        config.ingests.push_back(ingest_of(feed, setup));
    }
    for (int rule = 1; rule < kRules; ++rule) {
        config.permissions.push_back({.topics = fmt::format("venue{}.>", rule), .subscribe = {config.name}});
    }
    config.permissions.push_back({.topics = kFeedTopics, .publish = {config.name}, .subscribe = {config.name}});
    config.arrival_times = Config::ArrivalTimes::on;
    config.journal = journal;
    config.journal_topics = {config.ingests.front().topic};
    return config;
}

}  // namespace bowline::bench
