#include <array>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "bench/tick_to_trade/exchange.hpp"
#include "bench/tick_to_trade/trader_report.hpp"

namespace bowline::bench {
namespace {

using End = ExchangeReport::End;
using Numbers = std::vector<std::uint64_t>;

constexpr std::int64_t kHourNs = 3'600'000'000'000;

struct FakeTrader {
    std::function<Numbers(std::uint64_t)> answer;  ///< the orders that a tick causes
    Numbers orders = {};

    std::uint64_t try_send(Tick tick, FeedLine /*line*/, const os::CycleClock& clock) {
        orders = answer(tick.number);
        return clock.ticks();
    }
};

/// Without a time, the exchange ends after the first order that it has timed.
ExchangeReport exchange_with(FakeTrader trader, std::int64_t first_wait_ns = kHourNs, std::int64_t wait_ns = kHourNs) {
    const auto poll = [&](const auto& on_order) {
        for (const std::uint64_t number : std::exchange(trader.orders, {})) {
            std::array<std::byte, kOrderBytes> order{};
            write_order(order.data(), {kTradedFeed, number});
            on_order(order);
        }
        return true;
    };
    return Exchange({.first_wait_ns = first_wait_ns, .wait_ns = wait_ns}, trader, poll).run();
}

FakeTrader answering(const Numbers& second, const Numbers& third = {3}) {
    return {[=](std::uint64_t tick) { return tick == 2 ? second : tick == 3 ? third : Numbers{tick}; }};
}

TEST(TickToTrade, EveryTickNeedsItsOrderOnceAndInOrder) {
    EXPECT_EQ(exchange_with(answering({2})).failure_or_loss(), "");
    EXPECT_EQ(exchange_with(answering({2, 2})).end, End::wrong_order);
    EXPECT_EQ(exchange_with(answering({3})).end, End::wrong_order);
    EXPECT_EQ(exchange_with(answering({}, {3, 2})).end, End::wrong_order);
    const ExchangeReport lossy = exchange_with(answering({}));
    EXPECT_EQ(lossy.failure(), "");
    EXPECT_EQ(lossy.failure_or_loss(), "only 2 of 3 ticks got their order");
}

TEST(TickToTrade, ALateOrderIsTimedAndNotLost) {
    const ExchangeReport report = exchange_with(answering({}, {2, 3}));
    EXPECT_EQ(report.failure_or_loss(), "");
    EXPECT_EQ(report.timed, 2U);
}

TEST(TickToTrade, AFeedThatNeverArrivesIsToldFromOneThatCeases) {
    EXPECT_EQ(exchange_with({[](std::uint64_t) { return Numbers(); }}, 0).end, End::no_first_order);
    EXPECT_EQ(exchange_with(answering({}), kHourNs, 0).end, End::orders_ceased);
}

TEST(TickToTrade, ADeskNeedsEveryFeatureAtWork) {
    TraderReport whole{.exchange = {.datagrams = 600},
                       .received = 600,
                       .delivered = 300,
                       .timestamps = 300,
                       .feeds = kDeskFeeds,
                       .orders = 200,
                       .journaled = 200,
                       .has_permissions = true};
    EXPECT_EQ(whole.idle_feature(TradingSetup::desk), "");
    for (const auto count :
         {&TraderReport::received, &TraderReport::timestamps, &TraderReport::feeds, &TraderReport::journaled}) {
        TraderReport lacking = whole;
        lacking.*count /= 2;
        EXPECT_NE(lacking.idle_feature(TradingSetup::desk), "");
    }
    whole.has_permissions = false;
    EXPECT_NE(whole.idle_feature(TradingSetup::desk), "");
}

}  // namespace
}  // namespace bowline::bench
