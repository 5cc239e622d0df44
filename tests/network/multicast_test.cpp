// Subscribers lose multicast packets, alone or together. A world cannot lose only those, so repairs are lost too.
#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "tests/network/experiment.hpp"

namespace bowline::network {
namespace {

constexpr double kFeedRate = 400;  // messages a second, which take 4.5 Mbit/s
/// At kFeedRate, this is longer than a channel with a short history keeps its packets.
constexpr Duration kLongOutage = 5500ms;

Layout with_subscribers(const Run& run, std::size_t count) {
    return {.run = run, .service = Service::multicast, .fan = count, .message_bytes = kLargeMessage};
}

/// What the publisher sends meanwhile, by multicast and by unicast, for each byte that it publishes.
double bytes_sent_for_each(Experiment& it, const std::function<void()>& meanwhile) {
    const auto bytes = [&] { return it.counter("a1", "multicast_tx_bytes") + it.counter("a1", "topic_tx_bytes"); };
    const auto published = [&] { return it["a1"].topic.status().sent * kLargeMessage; };
    const std::uint64_t bytes_before = bytes();
    const std::uint64_t published_before = published();
    meanwhile();
    return static_cast<double>(bytes() - bytes_before) / static_cast<double>(published() - published_before);
}

/// The feed takes a quarter of the publisher's link, so unicast copies for all subscribers do not fit.
void expect_recovery(Layout layout, std::uint64_t card, Duration outage, Duration recovery) {
    layout.card = card;
    layout.settings = {{"multicast_rate", std::to_string(card / 10)}};
    Experiment it(layout);
    it.send_at_rate(static_cast<double>(card) / 4 * kPayloadShare / (8 * kLargeMessage));
    it.run_for(outage / 5);
    it.cut_for("a1", "*", outage);
    it.run_for(recovery);
    expect_at_most("messages missed", static_cast<double>(it.tally().missed), 0);
    it.begin_measuring();
    expect_at_most("bytes sent for each afterwards", bytes_sent_for_each(it, [&] { it.run_for(outage); }), 1.25);
    const double packet_ms = 8000 * kLargeMessage / kPayloadShare / static_cast<double>(card);
    expect_at_most("p50 in ms afterwards", it.finish().wait_ms(0.5), 0.2 + 3 * packet_ms);
}

/// `rate` is far below `multicast_rate`, and the path loses nothing.
void expect_long_path_to_carry(const Run& run, double rate, Duration round_trip) {
    Layout layout = with_subscribers(run, 1);
    layout.round_trip = round_trip;
    Experiment it(layout);
    it.send_at_rate(rate);
    it.run_for(1s);
    expect_at_most("longest wait in ms", it.measure(1400ms).longest_wait_ms(), in_ms(round_trip));
}

/// The topic has a journal, and a history of less than half a second at kFeedRate.
Layout with_short_history(const Run& run, std::size_t count) {
    Layout layout = with_subscribers(run, count);
    layout.journaled_history = 256 << 10;
    layout.settings = {{"multicast_rate", "1500KiB"}};
    return layout;
}

void cut_off_for(Experiment& it, const std::vector<std::string>& subscribers, Duration time) {
    const std::uint64_t cut =
        it.world.begin_fault({.kind = BOWLINE_FAULT_ONE_WAY_CUT, .nodes = {"a1"}, .others = subscribers});
    it.run_for(time);
    it.world.end_fault(cut);
}

void limit_port(Experiment& it, const std::string& subscriber, std::uint64_t bits_per_second) {
    it.world.begin_fault({.kind = BOWLINE_FAULT_SLOW_LINK,
                          .nodes = {"a1"},
                          .others = {subscriber},
                          .bits_per_second = bits_per_second,
                          .buffer_bytes = 100'000});
}

/// In messages.
double lag_of(Experiment& it, const std::string& subscriber) {
    return static_cast<double>(it["a1"].topic.status().sent - it[subscriber].last_numbers["a1"]);
}

BOWLINE_NETWORK_SUITE(Multicast);

TEST_P(Multicast, ALossySubscriberDelaysNoOther) {
    Layout layout = with_subscribers(GetParam(), 3);
    layout.round_trip = 50us;
    Experiment it(layout);
    it.world.set_link("a1", "b3", {.loss = 0.1, .delay = 100us});
    it.world.set_link("b3", "a1", {.loss = 0.1, .delay = 100us});
    it.send_at_rate(20'000);
    it.run_for(100ms);
    const Tally& tally = it.measure(300ms);
    expect_at_most("the others' longest wait in ms", std::max(tally.longest_wait_ms("b1"), tally.longest_wait_ms("b2")),
                   0.1);
}

TEST_P(Multicast, RandomLossThatFiftyShareIsRepairedSoon) {
    Experiment it(with_subscribers(GetParam(), 50));
    it.world.begin_fault({.kind = BOWLINE_FAULT_SLOW_LINK,
                          .nodes = {"a1"},
                          .share = 0.01,
                          .bits_per_second = 100 * kGbit,
                          .buffer_bytes = 1'000'000});
    it.send_at_rate(5000);
    it.run_for(20ms);
    expect_at_most("p99.9 in ms", it.measure(150ms).wait_ms(0.999), 1);
}

TEST_P(Multicast, AMillisecondThatFiftyHaveLostIsRepairedSoon) {
    Experiment it(with_subscribers(GetParam(), 50));
    it.send_at_rate(20'000);
    it.run_for(5ms);
    it.begin_measuring();
    it.cut_for("a1", "*", 1ms);
    it.run_for(30ms);
    expect_at_most("longest wait in ms", it.finish().longest_wait_ms(), 4);
}

// A tenth of the packets is lost. One repair of each gives 1.2 with the headers, and a repair for each subscriber 3.
TEST_P(Multicast, ALossThatManyShareIsRepairedOnce) {
    Experiment it(with_subscribers(GetParam(), 20));
    it.send_at_rate(5000);
    it.run_for(20ms);
    const double sent = bytes_sent_for_each(it, [&] {
        it.cut_for("a1", "*", 10ms);
        it.measure(90ms);
    });
    expect_at_most("bytes sent for each", sent, 1.5);
}

TEST_P(Multicast, SubscribersReturnAfterAnOutage) {
    expect_recovery(with_subscribers(GetParam(), 8), 20 * kMbit, 500ms, 4s);
}

TEST_P(Multicast, SubscribersOfAFastFeedReturnAfterAnOutage) {
    expect_recovery(with_subscribers(GetParam(), 10), kGbit, 100ms, 1s);
}

// The link has room for two and a half copies beside the channel, and three subscribers need one.
TEST_P(Multicast, SubscribersThatReplayReturnOneAfterAnother) {
    Layout layout = with_short_history(GetParam(), 4);
    layout.card = 16 * kMbit;
    Experiment it(layout);
    it.send_at_rate(kFeedRate);
    it.run_for(200ms);
    it.begin_measuring();
    cut_off_for(it, {"b2", "b3", "b4"}, kLongOutage);
    it.run_for(35s);
    expect_at_most("deliveries that are due", static_cast<double>(it.tally().outstanding), 100);
    expect_at_most("bytes sent for each afterwards", bytes_sent_for_each(it, [&] { it.run_for(1s); }), 1.25);
    expect_at_most("the live subscriber's p99 in ms", it.finish().wait_ms(0.99, "b1"), 30);
}

// The link takes 1.6 ms for a packet, and the channel needs two thirds of it. So a single packet of each stream already
// makes a queue of 36 ms. With only their BulkWindows, the streams make it 300 ms.
TEST_P(Multicast, ManyReplaysLeaveRoomForTheChannel) {
    Layout layout = with_short_history(GetParam(), 9);
    layout.card = 7 * kMbit;  // too slow for turns
    Experiment it(layout);
    it.send_at_rate(kFeedRate);
    it.run_for(200ms);
    cut_off_for(it, {"b2", "b3", "b4", "b5", "b6", "b7", "b8", "b9"}, kLongOutage);
    it.run_for(3s);
    it.begin_measuring();
    it.run_for(5s);
    std::vector<Duration> waits = it.tally().waits.at("b1");
    std::ranges::sort(waits);
    expect_at_most("the live subscriber's p50 in ms", in_ms(waits[waits.size() / 2]), 110);
}

// Each has a slow port of its own, which also carries the channel. So a pause of one does not help the other.
TEST_P(Multicast, ASubscriberThatNeverCatchesUpHoldsNoOtherBack) {
    Experiment it(with_short_history(GetParam(), 3));
    it.send_at_rate(kFeedRate);
    it.run_for(200ms);
    cut_off_for(it, {"b2", "b3"}, kLongOutage);
    limit_port(it, "b2", 7 * kMbit);
    limit_port(it, "b3", 11 * kMbit);
    it.run_for(38s);
    expect_at_most("lag in messages", lag_of(it, "b3"), 100);
}

TEST_P(Multicast, ALongPathCarriesWhatUnicastDoes) { expect_long_path_to_carry(GetParam(), 8000, 70ms); }
TEST_P(Multicast, ALongPathCarriesAFastTopic) { expect_long_path_to_carry(GetParam(), 25'000, 13ms); }

}  // namespace
}  // namespace bowline::network
