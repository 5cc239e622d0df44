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

TEST_P(Bulk, AReplayFillsALongLink) { expect_full_link(of_replay(GetParam()), replay, "a1", 100 * kMbit, 8ms); }

TEST_P(Bulk, ACatchUpFillsALongLink) { expect_full_link(of_replicas(GetParam()), catch_up, "r1", 100 * kMbit, 8ms); }

TEST_P(Bulk, ASnapshotFetchFillsALongLink) { expect_full_link(of_replicas(GetParam()), fetch, "r1", 100 * kMbit, 8ms); }

}  // namespace
}  // namespace bowline::network
