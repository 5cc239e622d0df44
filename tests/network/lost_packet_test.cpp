// One chosen packet is lost, and no later packet shows that. Each figure is the time that this adds, in round trips.
// The least that a protocol without redundant packets can add is one round trip for each loss.
#include <algorithm>
#include <functional>

#include "tests/network/experiment.hpp"

namespace bowline::network {
namespace {

/// The longest time that a world's thread takes to wake up, and a card to send a packet.
constexpr Duration kWakeUp = 22us;

/// Sends something, loses a packet if `loses` is set, and returns the milliseconds until all is done.
using Exchange = std::function<double(Experiment&, bool loses)>;

/// Loses what `from` sends to `to`, until its counter has risen by `packets`.
void lose(Experiment& it, const std::string& from, const std::string& to, const std::string& counter,
          std::uint64_t packets) {
    const std::uint64_t before = it.counter(from, counter);
    const std::uint64_t cut =
        it.world.begin_fault({.kind = BOWLINE_FAULT_ONE_WAY_CUT, .nodes = {from}, .others = {to}});
    it.run_until([&] { return it.counter(from, counter) >= before + packets; });
    it.run_for(2us);  // the packet leaves the card
    it.world.end_fault(cut);
}

Exchange of_one_message(const std::string& counter, std::uint64_t losses) {
    return [=](Experiment& it, bool loses) {
        it.send_burst(1);
        if (loses) {
            lose(it, "a1", "b1", counter, losses);
        }
        return it.finish().longest_wait_ms();
    };
}

/// A round trip for each loss, and the time for which a sender waits beyond that before it probes.
double bound_for_one_loss(double round_trip_ms) { return std::min(2 + 0.2 / round_trip_ms, 1.1 + 0.7 / round_trip_ms); }

void expect_cost(Layout layout, const std::function<Exchange(Duration round_trip)>& exchange_at,
                 const std::function<double(double round_trip_ms)>& bound = bound_for_one_loss) {
    for (const Duration round_trip : {10us, 200us, 13'000us, 70'000us}) {
        layout.round_trip = round_trip;
        const auto time_ms = [&](bool loses) {
            Experiment it(layout);
            it.send_at_rate(100);
            it.measure(800ms);
            it.run_for(330ms);
            it.begin_measuring();
            return exchange_at(round_trip)(it, loses);
        };
        const double added = (time_ms(true) - time_ms(false)) / in_ms(round_trip);
        EXPECT_GT(added, 0.5) << "the test has not lost the packet at " << text_of(round_trip);
        expect_at_most("round trips added at " + text_of(round_trip), added, bound(in_ms(round_trip)));
    }
}

BOWLINE_NETWORK_SUITE(LostPacket);

TEST_P(LostPacket, LoneOrder) {
    expect_cost({.run = GetParam()}, [](Duration) { return of_one_message("data_packets_sent", 1); });
}

TEST_P(LostPacket, OrderAndItsRetransmission) {
    expect_cost(
        {.run = GetParam()}, [](Duration) { return of_one_message("data_packets_sent", 2); },
        [](double round_trip_ms) { return 3.2 + 0.9 / round_trip_ms; });
}

TEST_P(LostPacket, LastOfABurst) {
    const Exchange exchange = [](Experiment& it, bool loses) {
        it.send_burst(90);
        it.run_for(kWakeUp + 5us);
        return of_one_message("data_packets_sent", 1)(it, loses);
    };
    expect_cost({.run = GetParam()}, [&](Duration) { return exchange; });
}

TEST_P(LostPacket, Acknowledgement) {
    const Exchange exchange = [](Experiment& it, bool loses) {
        it.send_burst(1);
        if (loses) {
            lose(it, "b1", "a1", "acks_sent", 1);
        }
        const Peer peer = it["a1"].peer;
        it.run_until([&] { return peer.status().acknowledged == peer.status().sent; });
        return in_ms(it.world.elapsed() - it.tally().began);
    };
    expect_cost({.run = GetParam()}, [&](Duration) { return exchange; });
}

TEST_P(LostPacket, LastOfAMulticastTopic) {
    expect_cost(
        {.run = GetParam(), .service = Service::multicast},
        [](Duration) { return of_one_message("multicast_tx_packets", 1); },
        [](double round_trip_ms) { return std::min(2 + 0.3 / round_trip_ms, 1.1 + 0.7 / round_trip_ms); });
}

/// A commit takes four hops: to the leader, to the followers, back, and to the submitter. They are counted from 0.
void expect_cost_of_hop(const Run& run, int hop, const std::string& from, const std::string& to) {
    const Layout layout{
        .run = run, .service = Service::replicated, .settings = {{"replicas_in_memory", Program::kLive}}};
    expect_cost(layout, [&](Duration round_trip) {
        return [=](Experiment& it, bool loses) {
            it.send_burst(1);
            it.run_for(hop * round_trip / 2);
            if (loses) {
                it.cut_for(from, to, (hop + 1) * kWakeUp);
            }
            return it.finish().longest_wait_ms();
        };
    });
}

TEST_P(LostPacket, Submission) { expect_cost_of_hop(GetParam(), 0, "a1", "r1"); }
TEST_P(LostPacket, CopyForTheFollowers) { expect_cost_of_hop(GetParam(), 1, "r1", "*"); }
TEST_P(LostPacket, NoticeOfACommit) { expect_cost_of_hop(GetParam(), 3, "r1", "a1"); }

}  // namespace
}  // namespace bowline::network
