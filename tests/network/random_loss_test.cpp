// Packets are lost at random, on a path that has room for them.
#include <algorithm>
#include <array>
#include <cmath>
#include <random>
#include <vector>

#include "tests/network/experiment.hpp"

namespace bowline::network {
namespace {

/// What Tally::wait_ms() would give for 1,000 orders a second, if each loss cost exactly one round trip.
double ideal_wait_ms(double share, Duration round_trip, double loss) {
    std::mt19937_64 random(1);
    const auto uniform = [&] { return static_cast<double>(random() >> 11U) * 0x1p-53; };
    std::vector<double> waits(100'000);
    double sent = 0;
    double delivered = 0;
    for (double& wait : waits) {
        sent -= std::log(1 - uniform());
        double arrived = sent + in_ms(round_trip) / 2;
        while (uniform() < loss) {
            arrived += in_ms(round_trip);
        }
        delivered = std::max(delivered, arrived);
        wait = delivered - sent;
    }
    const auto found = waits.begin() + std::lround(share * static_cast<double>(waits.size()));
    std::nth_element(waits.begin(), found, waits.end());
    return *found;
}

/// On a short path, most losses are of the last packet in flight, and finding those takes longer.
void expect_near_the_ideal(const Run& run, double loss) {
    for (const Duration round_trip : {10us, 200us, 13'000us, 70'000us}) {
        Experiment it({.run = run, .round_trip = round_trip, .loss = loss});
        it.send_at_rate(1000);
        it.run_for(1s);
        const Tally& tally = it.measure(15s);
        const double margin_ms = in_ms(round_trip > 1ms ? round_trip : round_trip * 5 / 2 + 150us);
        for (const auto& [name, share] : {std::pair("p99", 0.99), {"p99.9", 0.999}}) {
            expect_at_most(std::string(name) + " in ms at " + text_of(round_trip), tally.wait_ms(share),
                           ideal_wait_ms(share, round_trip, loss) + margin_ms);
        }
    }
}

double burst_after_quiet_time_ms(const Run& run, double loss) {
    Experiment it({.run = run, .message_bytes = 200, .loss = loss});
    it.send_at_rate(50);
    it.measure(200s);
    it.set_loss(0);
    it.run_for(1s);
    it.begin_measuring();
    it.send_burst(5000);
    return it.finish().longest_wait_ms();
}

double burst_after_lossy_bursts_ms(std::uint64_t seed) {
    Experiment it({.run = {Device::nic, seed},
                   .message_bytes = kLargeMessage,
                   .round_trip = 8ms,
                   .loss = 0.001,
                   .port = kGbit,
                   .settings = {{"window", "256"}}});
    for (int burst = 0; burst < 30; ++burst) {
        it.send_burst(512);
        it.finish();
        it.run_for(20ms);
    }
    it.set_loss(0);
    it.begin_measuring();
    it.send_burst(512);
    return it.finish().longest_wait_ms();
}

BOWLINE_NETWORK_SUITE(RandomLoss);

TEST_P(RandomLoss, OrdersWithOnePercent) { expect_near_the_ideal(GetParam(), 0.01); }
TEST_P(RandomLoss, OrdersWithATenthOfAPercent) { expect_near_the_ideal(GetParam(), 0.001); }

TEST_P(RandomLoss, NoneOfFewOrdersWaitsLong) {
    Experiment it({.run = GetParam(), .loss = 0.01});
    it.send_at_rate(100);
    it.run_for(2s);
    expect_at_most("longest wait in ms", it.measure(100s).longest_wait_ms(), 3);
}

TEST_P(RandomLoss, RareLossDoesNotThrottleAFeed) {
    Experiment it({.run = GetParam(),
                   .service = Service::topic,
                   .message_bytes = 500,
                   .round_trip = 8ms,
                   .loss = 0.001,
                   .port = kGbit});
    it.send_at_rate(20'000);
    it.run_for(1s);
    expect_at_most("p99 in ms", it.measure(3s).wait_ms(0.99), 40);
}

TEST_P(RandomLoss, RareLossDoesNotThrottleAFlood) {
    Experiment it(
        {.run = GetParam(), .message_bytes = kLargeMessage, .round_trip = 13ms, .loss = 0.001, .port = 100 * kMbit});
    it.flood();
    it.run_for(1s);
    expect_at_least("Mbit/s", it.goodput_in(3s), 85 * kPayloadShare);
}

TEST_P(RandomLoss, JitterDoesNotMakeRareLossCongestion) {
    for (const auto& [round_trip, loss] : {std::pair(8ms, 0.005), {8ms, 0.001}, {30ms, 0.001}}) {
        Experiment it({.run = GetParam(),
                       .service = Service::topic,
                       .message_bytes = kLargeMessage,
                       .round_trip = round_trip,
                       .loss = loss,
                       .port = kGbit,
                       .jitter = 2ms});
        it.send_at_rate(6000);
        it.run_for(1s);
        expect_at_most("p50 in ms at " + text_of(round_trip), it.measure(2s).wait_ms(0.5), in_ms(round_trip) + 2);
    }
}

// Each burst takes 3.4 ms at the port, and meets nothing but its own queue.
TEST_P(RandomLoss, RareLossDoesNotThrottleBursts) {
    Experiment it({.run = GetParam(), .message_bytes = kLargeMessage, .round_trip = 8ms, .loss = 0.001, .port = kGbit});
    for (int burst = 0; burst < 80; ++burst) {
        if (burst == 40) {
            it.begin_measuring();
        }
        it.send_burst(300);
        it.run_for(30ms);
    }
    expect_at_most("p60 in ms", it.finish().wait_ms(0.6), 7.5);
}

// A burst of two windows takes 15 ms. The first window stands in the port's queue, which is empty a round trip later.
TEST_P(RandomLoss, TheQueueOfABurstLeavesNoLimit) {
    const std::uint64_t seed = GetParam().seed;
    std::array times = {burst_after_lossy_bursts_ms(seed), burst_after_lossy_bursts_ms(seed + 100),
                        burst_after_lossy_bursts_ms(seed + 200)};
    std::ranges::sort(times);
    expect_at_most("median ms for a burst", times[1], 16);
}

// The window allows 133 Mbit/s on the longer path, and a stream that heeds each loss gets about 20.
TEST_P(RandomLoss, ALongerPathIsNotTakenForAQueueForLong) {
    Experiment it({.run = GetParam(),
                   .message_bytes = kLargeMessage,
                   .round_trip = 10ms,
                   .loss = 0.002,
                   .settings = {{"window", "256"}}});
    it.flood();
    it.run_for(200ms);
    it.set_round_trip(20ms);
    it.run_for(3s);
    expect_at_least("Mbit/s", it.goodput_in(1s), 60);
}

TEST_P(RandomLoss, LastingLossSlowsAStreamUntilItEnds) {
    Experiment it({.run = GetParam(), .message_bytes = kLargeMessage, .round_trip = 1ms, .port = 100 * kMbit});
    it.flood();
    it.run_for(200ms);
    it.set_loss(0.3);
    it.run_for(500ms);
    const std::uint64_t before = it.counter("a1", "data_packets_sent");
    it.run_for(500ms);
    const auto bits = static_cast<double>((it.counter("a1", "data_packets_sent") - before) * kLargeMessage * 8);
    expect_at_most("Mbit/s sent with 30% loss", bits / 0.5 / kMbit, 50);
    it.set_loss(0);
    it.run_for(1s);
    expect_at_least("Mbit/s a second after it", it.goodput_in(200ms), 85 * kPayloadShare);
}

TEST_P(RandomLoss, ABurstAfterQuietMinutesIsAsFastAsOnANewConnection) {
    expect_at_most("ms for 1 MB after 0.1% loss", burst_after_quiet_time_ms(GetParam(), 0.001), 2.5);
    expect_at_most("ms for 1 MB after no loss", burst_after_quiet_time_ms(GetParam(), 0), 2.5);
}

}  // namespace
}  // namespace bowline::network
