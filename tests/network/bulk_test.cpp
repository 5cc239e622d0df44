// A replay, a follower's catch-up and a snapshot fetch keep the bottleneck's queue short, and still fill an idle link.
#include <functional>

#include <nlohmann/json.hpp>

#include "tests/network/experiment.hpp"

namespace bowline::network {
namespace {

constexpr std::size_t kBytes = 20'000'000;

/// Begins a transfer of about so many bytes, and returns a function that says whether it has ended.
using Begin = std::function<std::function<bool()>(Experiment&, std::size_t bytes, double orders_a_second)>;

/// A column of that node's answer to `bowline ctl replicas`.
std::uint64_t of_replica(Experiment& it, const std::string& node, const char* column) {
    const auto answer = nlohmann::json::parse(it.world.ctl(node, R"({"command": "replicas"})"));
    const nlohmann::json& value = answer.at("topics").at(0).at(column);
    return value.is_null() ? 0 : value.get<std::uint64_t>();
}

std::function<bool()> replay(Experiment& it, std::size_t bytes, double orders_a_second) {
    it.fill_archive(bytes);
    it.send_at_rate(orders_a_second);
    it.run_for(100ms);
    it.begin_replay();
    return [&it, bytes] { return it["b1"].replayed == bytes / kLargeMessage; };
}

std::function<bool()> catch_up(Experiment& it, std::size_t bytes, double orders_a_second) {
    it.world.stop("r3");
    it.send_burst(bytes / kLargeMessage);
    it.finish();
    it.send_at_rate(orders_a_second);
    it.run_for(100ms);
    it.world.restart("r3");
    return [&it, bytes] { return of_replica(it, "r3", "last") >= bytes / kLargeMessage; };
}

/// r3 is away, so no second transfer fills the gaps of r2's.
std::function<bool()> lone_fetch(Experiment& it, std::size_t bytes, double /*orders_a_second*/) {
    it.world.stop("r3");
    it.save_snapshot(bytes);
    return [&it] { return of_replica(it, "r2", "snapshot") != 0; };
}

/// Both followers fetch the snapshot, so it has half of those bytes.
std::function<bool()> fetch(Experiment& it, std::size_t bytes, double orders_a_second) {
    it.send_at_rate(orders_a_second);
    it.run_for(100ms);
    it.save_snapshot(bytes / 2);
    return [&it] { return of_replica(it, "r2", "snapshot") != 0 && of_replica(it, "r3", "snapshot") != 0; };
}

void await_end(Experiment& it, const std::function<bool()>& has_ended, Duration step) {
    for (const Duration deadline = it.world.elapsed() + 10s; !has_ended(); it.run_for(step)) {
        ASSERT_LT(it.world.elapsed(), deadline) << "the transfer does not end";
    }
}

/// The time counts from the sender's hundredth packet on, so it leaves out a restart and the request.
void expect_full_link(Layout layout, const Begin& begin, const std::string& sender, std::uint64_t rate,
                      Duration round_trip) {
    layout.card = rate;
    layout.round_trip = round_trip;
    Experiment it(layout);
    const std::function<bool()> has_ended = begin(it, kBytes, 0);
    const double least_ms = kBytes * 8 / kPayloadShare / static_cast<double>(rate) * 1000;
    const Duration step(static_cast<std::int64_t>(least_ms * 1e6 / 100));
    const std::uint64_t before = it.counter(sender, "tx_packets");
    await_end(
        it, [&] { return it.counter(sender, "tx_packets") >= before + 100; }, step / 4);
    const Duration began = it.world.elapsed();
    await_end(it, has_ended, step);
    expect_at_least("share of " + std::to_string(rate / kMbit) + " Mbit/s at " + text_of(round_trip),
                    least_ms / in_ms(it.world.elapsed() - began), 0.8);
}

/// What 1,000 orders a second wait while the transfer lasts.
double wait_beside(const Layout& layout, const Begin& begin, double share) {
    Experiment it(layout);
    const std::function<bool()> has_ended = begin(it, kBytes, 1000);
    it.begin_measuring();
    await_end(it, has_ended, 5ms);
    return it.finish().wait_ms(share);
}

Layout of_replay(const Run& run) { return {.run = run, .has_archive = true}; }

Layout of_replicas(const Run& run) {
    return {.run = run, .service = Service::replicated, .message_bytes = kLargeMessage, .card = kGbit};
}

BOWLINE_NETWORK_SUITE(Bulk);

TEST_P(Bulk, AnOrderBesideAReplayIsFast) {
    const Layout layout{.run = GetParam(), .port = kGbit, .has_archive = true};
    expect_at_most("p50 in ms", wait_beside(layout, replay, 0.5), 1.5);
}

TEST_P(Bulk, ACommitBesideACatchUpIsFast) {
    expect_at_most("p99 in ms", wait_beside(of_replicas(GetParam()), catch_up, 0.99), 6);
}

TEST_P(Bulk, ACommitBesideASnapshotFetchIsFast) {
    expect_at_most("p99 in ms", wait_beside(of_replicas(GetParam()), fetch, 0.99), 6);
}

TEST_P(Bulk, AReplayFillsTheLink) { expect_full_link(of_replay(GetParam()), replay, "a1", kGbit, 200us); }
TEST_P(Bulk, ACatchUpFillsTheLink) { expect_full_link(of_replicas(GetParam()), catch_up, "r1", kGbit, 200us); }
TEST_P(Bulk, ASnapshotFetchFillsTheLink) { expect_full_link(of_replicas(GetParam()), fetch, "r1", kGbit, 200us); }

TEST_P(Bulk, AReplayFillsALinkWithJitter) {
    expect_full_link({.run = GetParam(), .port = 200 * kMbit, .jitter = 2ms, .has_archive = true}, replay, "a1",
                     200 * kMbit, 200us);
}

// As when it shares its CPU.
TEST_P(Bulk, AReplayIsFastAlthoughItsReaderPausesAllTheTime) {
    Experiment it(of_replay(GetParam()));
    it.fill_archive(kBytes);
    it.begin_replay();
    const Duration began = it.world.elapsed();
    while (it["b1"].replayed != kBytes / kLargeMessage && it.world.elapsed() < began + 2s) {
        it.world.pause("b1");
        it.run_for(4ms);
        it.world.resume("b1");
        it.run_for(100us);
    }
    expect_at_most("ms for the replay", in_ms(it.world.elapsed() - began), 600);
}

TEST_P(Bulk, ALiveTopicTakesWhatItNeedsBesideAReplay) {
    Experiment it({.run = GetParam(),
                   .service = Service::topic,
                   .message_bytes = kLargeMessage,
                   .port = kGbit,
                   .has_archive = true});
    const std::function<bool()> has_ended = replay(it, kBytes / 4, 60'000);
    it.begin_measuring();
    await_end(it, has_ended, 5ms);
    expect_at_most("p99 in ms of 670 Mbit/s", it.finish().wait_ms(0.99), 2);
}

// The link alone takes 0.86 s for the backlog.
TEST_P(Bulk, AReplayOfAnActiveTopicFillsALongLink) {
    constexpr std::size_t kBacklog = kBytes / 2 / kLargeMessage;
    Experiment it({.run = GetParam(), .round_trip = 8ms, .port = 100 * kMbit, .has_archive = true});
    it.fill_archive(kBytes / 2);
    it.begin_replay();
    const Duration began = it.world.elapsed();
    while (it["b1"].replayed < kBacklog && it.world.elapsed() < began + 5s) {
        ++it["a1"].to_archive;
        it["a1"].send();
        it.run_for(5ms);
    }
    expect_at_most("ms for the backlog", in_ms(it.world.elapsed() - began), 1100);
}

TEST_P(Bulk, ALiveTopicGoesFirstBehindAPolicer) {
    Experiment it({.run = GetParam(),
                   .service = Service::topic,
                   .message_bytes = kLargeMessage,
                   .port = 100 * kMbit,
                   .buffer_bytes = 0,
                   .burst_bytes = 64'000,
                   .has_archive = true});
    replay(it, kBytes / 4, 6000);
    expect_at_most("p50 in ms of 67 Mbit/s", it.measure(500ms).wait_ms(0.5), 5);
}

// a1 publishes 10 Mbit/s to its archive, and floods the same port with unicast messages. On `udp`, any new stream
// would take seconds to get its share.
TEST_P(Bulk, AReaderThatIsBehindKeepsPaceBesideAFlood) {
    Experiment it({.run = {Device::nic, GetParam().seed},
                   .message_bytes = kLargeMessage,
                   .port = 40 * kMbit,
                   .has_archive = true,
                   .settings = {{"window", "128"}}});
    it.fill_archive(200 * kLargeMessage);
    it.flood();
    it.run_for(300ms);
    it.begin_replay();
    std::size_t published = 200;
    for (; published < 4200; published += 10) {
        it["a1"].to_archive += 10;
        it["a1"].send();
        it.run_for(10ms);
    }
    expect_at_most("messages behind", static_cast<double>(published - it["b1"].replayed), 400);
}

TEST_P(Bulk, ASubscriberThatWasDownYieldsWhenItReturns) {
    Experiment it({.run = GetParam(), .port = 100 * kMbit, .has_archive = true});
    it.begin_replay();
    it.run_for(100ms);
    it.world.pause("b1");
    it.run_for(2s);
    it.fill_archive(kBytes / 2);
    it.world.resume("b1");
    it.run_for(200ms);
    it.send_at_rate(1000);
    expect_at_most("p50 of orders in ms", it.measure(300ms).wait_ms(0.5), 2);
    EXPECT_LT(it["b1"].replayed, kBytes / 2 / kLargeMessage);
}

TEST_P(Bulk, AReplayDoesNotKeepUpTheQueueOfAFlood) {
    Experiment it({.run = GetParam(),
                   .message_bytes = kLargeMessage,
                   .port = 20 * kMbit,
                   .has_archive = true,
                   .settings = {{"window", "64"}, {"send_queue", "16"}}});
    it.fill_archive(kBytes);
    it.flood();
    it.run_for(500ms);
    it.begin_replay();
    it.run_for(2s);
    it.send_at_rate(100);
    it.run_for(2s);
    expect_at_most("p50 in ms", it.measure(1s).wait_ms(0.5), 6);
    EXPECT_LT(it["b1"].replayed, kBytes / kLargeMessage);
}

// On `udp`, a stream's own window begins as small as that of its bulk.
TEST_P(Bulk, AReaderThatHasCaughtUpYieldsNoMore) {
    constexpr std::size_t kBehind = 5;
    constexpr std::size_t kBurst = 500;
    Experiment it({.run = {Device::nic, GetParam().seed}, .round_trip = 8ms, .has_archive = true});
    it.fill_archive(kBehind * kLargeMessage);
    it.begin_replay();
    it.run_until([&] { return it["b1"].replayed == kBehind; });
    it.run_for(100ms);
    const Duration began = it.world.elapsed();
    it["a1"].to_archive = kBurst;
    it["a1"].send();
    it.run_until([&] { return it["b1"].replayed == kBehind + kBurst; });
    expect_at_most("ms for a burst", in_ms(it.world.elapsed() - began), 8);
}

TEST_P(Bulk, ALoneSnapshotFetchFillsALongLink) {
    expect_full_link(of_replicas(GetParam()), lone_fetch, "r1", 200 * kMbit, 8ms);
}

TEST_P(Bulk, AReplayFillsALongLink) { expect_full_link(of_replay(GetParam()), replay, "a1", 100 * kMbit, 8ms); }

TEST_P(Bulk, ACatchUpFillsALongLink) { expect_full_link(of_replicas(GetParam()), catch_up, "r1", 100 * kMbit, 8ms); }

TEST_P(Bulk, ASnapshotFetchFillsALongLink) { expect_full_link(of_replicas(GetParam()), fetch, "r1", 100 * kMbit, 8ms); }

}  // namespace
}  // namespace bowline::network
