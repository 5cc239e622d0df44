#include "protocol/congestion/loss_limit.hpp"

#include <gtest/gtest.h>

#include "protocol/random.hpp"

namespace bowline::protocol {
namespace {

/// A sender whose flights take one round trip each.
class LossLimitTest : public testing::Test {
protected:
    static constexpr std::uint32_t kWindow = 1024;
    static constexpr Duration kPath = Duration::ms(10);

    [[nodiscard]] std::uint32_t allowed() const { return limit.is_active() ? limit.limit_pkts() : kWindow; }

    /// Sends up to `wanted` packets, of which `lost` are lost.
    void round(std::uint32_t wanted, std::uint32_t lost, Duration queue = {}) {
        const std::uint32_t flight = std::min(wanted, allowed());
        lost = std::min(lost, flight);
        sent += flight;
        now = now + kPath + queue;
        const CongestionView view{.now = now, .last_sent = now, .srtt = kPath + queue, .in_flight_pkts = 0};
        if (lost != 0) {
            limit.on_lost(
                view,
                {.pkts = lost, .unacked_pkts = flight, .sent_pkts = sent, .rtt = kPath + queue, .least_rtt = kPath},
                fills_window ? flight : kWindow);
        }
        if (limit.is_active()) {
            limit.on_acked(view, {.pkts = flight - lost, .rtt = kPath + queue, .delay = {}});
        }
        limit.check_invariants();
    }

    LossLimit limit{SwiftSettings(), kWindow};
    bool fills_window = true;
    Time now = Time::at_ns(1'000'000'000);
    std::uint32_t sent = UINT32_MAX - 3000;  // so that it wraps
};

TEST_F(LossLimitTest, OnePercentOnAnEmptyPathSetsNoLimit) {
    for (int i = 0; i < 1000; ++i) {
        round(1000, 10);
        round(100, 1);
    }
    EXPECT_FALSE(limit.is_active());
}

TEST_F(LossLimitTest, OneBadRoundSetsNoLimitAndTheSecondLeavesWhatGotThrough) {
    round(1000, 900);
    EXPECT_FALSE(limit.is_active());
    round(1000, 900);
    EXPECT_EQ(allowed(), 100U);
    round(1000, 0);
    EXPECT_EQ(allowed(), 200U) << "it doubles back";
}

TEST_F(LossLimitTest, BadRoundsThatAreFarApartSetNoLimit) {
    for (int i = 0; i < 10; ++i) {
        round(1000, 900);
        round(1000, 0);
    }
    EXPECT_FALSE(limit.is_active());
}

TEST_F(LossLimitTest, ALossInAQueueCostsTheQueuesShareWithinBounds) {
    for (const auto& [queue_us, left] : {std::pair(500, 875U), {2500, 800U}, {90'000, 699U}}) {
        limit = LossLimit(SwiftSettings(), kWindow);
        round(1000, 1, Duration::us(queue_us));
        EXPECT_EQ(allowed(), left) << queue_us;
    }
}

TEST_F(LossLimitTest, TheSettingBoundsADecrease) {
    SwiftSettings settings;
    settings.max_mdf_milli = 100;
    limit = LossLimit(settings, kWindow);
    round(1000, 1, Duration::ms(90));
    EXPECT_EQ(allowed(), 898U);
}

TEST_F(LossLimitTest, ASenderThatDoesNotFillItsWindowHasNotFilledTheQueue) {
    fills_window = false;
    round(500, 1, Duration::ms(50));
    EXPECT_FALSE(limit.is_active());
}

TEST_F(LossLimitTest, AFewPacketsHaveNotFilledAQueue) {
    round(3, 1, Duration::ms(50));
    EXPECT_FALSE(limit.is_active());
}

TEST_F(LossLimitTest, ASenderWithLittleInFlightKeepsTenPackets) {
    for (int i = 0; i < 100; ++i) {
        round(3, 1);
    }
    EXPECT_EQ(allowed(), 10U);
}

// K is the cube root of 150 / 0.4, which is 7.2 s.
TEST_F(LossLimitTest, FollowsCubicsCurveBackToTheTopAndEndsAtTheWholeWindow) {
    SwiftSettings settings;
    settings.ai_milli = 1;
    limit = LossLimit(settings, kWindow);
    round(500, 1, Duration::ms(90));
    round(500, 0, Duration::ms(90));  // so the queue was not only that of a burst
    for (const auto& [rounds, expected] : {std::pair(350, 481), {360, 500}, {500, 550}}) {
        for (int i = 0; i < rounds; ++i) {
            round(kWindow, 0);
        }
        EXPECT_NEAR(allowed(), expected, 3);
    }
    for (int i = 0; i < 620; ++i) {
        round(1, 0);
    }
    EXPECT_FALSE(limit.is_active());
}

TEST_F(LossLimitTest, AfterATimeoutOnePacketMayLeaveWhateverIsStillInFlight) {
    round(100, 1, Duration::ms(90));
    limit.on_timeout({.now = now, .last_sent = now, .srtt = kPath, .in_flight_pkts = 90}, kWindow);
    EXPECT_EQ(allowed(), 91U);
}

TEST_F(LossLimitTest, KeepsItsBoundsWhateverHappens) {
    Random random(1);
    for (int i = 0; i < 100'000; ++i) {
        now = now + Duration::ms(static_cast<std::int64_t>(random.below(100) == 0 ? random.below(1'000'000) : 0));
        const auto count = [&] { return static_cast<std::uint32_t>(random.below(1U << random.below(12))); };
        round(count() + 1, random.below(3) == 0 ? count() : 0, Duration::us(std::int64_t{count()} * count()));
        ASSERT_GE(allowed(), 1U);
    }
}

}  // namespace
}  // namespace bowline::protocol
