// Senders flood a bottleneck.
#include <algorithm>

#include "tests/network/experiment.hpp"

namespace bowline::network {
namespace {

/// The stream uses that share of the port, and sends little that does not arrive.
void expect_full_port(Layout layout, double share) {
    layout.message_bytes = kLargeMessage;
    Experiment it(layout);
    it.flood();
    it.run_for(300ms);
    const std::uint64_t before = it.counter("a1", "data_packets_sent");
    expect_at_least("Mbit/s", it.goodput_in(200ms), share * kPayloadShare * static_cast<double>(layout.port) / kMbit);
    const auto sent = static_cast<double>(it.counter("a1", "data_packets_sent") - before);
    expect_at_most("bytes sent for each that is delivered",
                   sent / kPayloadShare / static_cast<double>(it.tally().messages.at("a1")), 1.5);
}

/// The second stream begins when the first one has filled the port.
void expect_fair_shares(Layout layout) {
    layout.fan = 2;
    layout.message_bytes = kLargeMessage;
    layout.round_trip = 1ms;
    layout.port = 20 * kMbit;
    Experiment it(layout);
    it["a1"].floods = true;
    it["a1"].send();
    it.run_for(300ms);
    it.flood();
    it.run_for(3s);
    expect_at_least("Mbit/s of both", it.goodput_in(2s), 17 * kPayloadShare);
    auto messages = it.tally().messages;
    const auto [less, more] = std::minmax(messages["a1"], messages["a2"]);
    expect_at_least("share of the slower one", static_cast<double>(less) / static_cast<double>(less + more), 0.25);
}

BOWLINE_NETWORK_SUITE(Congestion);

TEST_P(Congestion, Reordering) { expect_full_port({.run = GetParam(), .reordering = 100us, .port = kGbit}, 0.9); }
TEST_P(Congestion, Jitter) { expect_full_port({.run = GetParam(), .port = kGbit, .jitter = 1ms}, 0.9); }
TEST_P(Congestion, ShallowBuffer) {
    expect_full_port({.run = GetParam(), .port = kGbit, .buffer_bytes = 64'000}, 0.85);
}

TEST_P(Congestion, Policer) {
    expect_full_port({.run = GetParam(), .port = 100 * kMbit, .buffer_bytes = 0, .burst_bytes = 64'000}, 0.85);
}

TEST_P(Congestion, APolicerOnALongerPath) {
    expect_full_port(
        {.run = GetParam(), .round_trip = 2ms, .port = 100 * kMbit, .buffer_bytes = 0, .burst_bytes = 64'000}, 0.8);
}

TEST_P(Congestion, IsForgottenAfterACalmMinute) {
    Experiment it({.run = GetParam(), .message_bytes = kLargeMessage});
    it.flood();
    it.run_for(20ms);
    it.set_loss(0.1);
    it.run_for(50ms);
    it.set_loss(0);
    it.send_at_rate(10);
    it.measure(60s);
    it.begin_measuring();
    it.send_burst(200);
    // The card takes 0.23 ms. On `udp`, timeouts have halved Swift's own window.
    expect_at_most("ms for a burst", it.finish().longest_wait_ms(), GetParam().device == Device::udp ? 2 : 0.4);
}

TEST_P(Congestion, AChosenFixedWindowStaysOpenUnderLastingLoss) {
    Experiment it({.run = GetParam(),
                   .message_bytes = kLargeMessage,
                   .loss = 0.1,
                   .port = kGbit,
                   .settings = {{"congestion", "fixed"}}});
    it.flood();
    it.run_for(50ms);
    expect_at_least("Mbit/s", it.goodput_in(500ms), 750);  // 833 get through
}

TEST_P(Congestion, AChosenSwiftShrinksAtEveryLoss) {
    Experiment it({.run = GetParam(),
                   .message_bytes = kLargeMessage,
                   .round_trip = 8ms,
                   .loss = 0.005,
                   .port = kGbit,
                   .settings = {{"congestion", "swift"}}});
    it.flood();
    it.run_for(2s);
    expect_at_most("Mbit/s", it.goodput_in(4s), 200);
}

TEST_P(Congestion, TwoStreamsShareAShallowBuffer) { expect_fair_shares({.run = GetParam(), .buffer_bytes = 64'000}); }
TEST_P(Congestion, TwoStreamsShareADeepBuffer) { expect_fair_shares({.run = GetParam()}); }

// Two packets of each sender already exceed the target, so each finds a queue that it cannot shorten.
TEST_P(Congestion, FloodsKeepAChosenShortQueue) {
    Experiment it({.run = {Device::udp, GetParam().seed},
                   .fan = 4,
                   .message_bytes = kLargeMessage,
                   .port = 20 * kMbit,
                   .settings = {{"swift_queue_delay", "1ms"}, {"send_queue", "16"}}});
    it.flood();
    it.run_for(4s);
    it["a1"].floods = false;
    it.run_for(1s);
    it.begin_measuring();
    it["a1"].add_message(it.world.elapsed());
    it["a1"].send();
    const Duration began = it.world.elapsed();
    it.run_until([&] { return it.tally().messages.contains("a1"); });
    expect_at_most("ms for an order", in_ms(it.world.elapsed() - began), 15);
}

// The port alone takes 7.2 ms for these bursts.
TEST_P(Congestion, Incast) {
    Experiment it({.run = GetParam(),
                   .fan = 32,
                   .message_bytes = kLargeMessage,
                   .round_trip = 20us,
                   .port = 10 * kGbit,
                   .buffer_bytes = 256'000});
    it.send_burst(200);
    expect_at_most("ms for all", it.finish().longest_wait_ms(), 9);
}

// The default `window` allows 152 Mbit/s.
TEST_P(Congestion, ALongPathCarriesAWindowInEachRoundTrip) {
    Experiment it({.run = GetParam(), .message_bytes = kLargeMessage, .round_trip = 70ms, .port = kGbit});
    it.flood();
    it.run_for(1s);
    expect_at_least("Mbit/s", it.goodput_in(1400ms), 140);
}

TEST_P(Congestion, ALongPathCarriesAFastTopic) {
    Experiment it({.run = GetParam(), .service = Service::topic, .message_bytes = kLargeMessage, .round_trip = 13ms});
    it.send_at_rate(25'000);
    expect_at_most("messages missed", static_cast<double>(it.measure(2400ms).missed), 0);
}

}  // namespace
}  // namespace bowline::network
