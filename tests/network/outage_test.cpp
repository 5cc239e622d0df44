// Nothing passes for a while, and then the path is as before.
#include "tests/network/experiment.hpp"

namespace bowline::network {
namespace {

/// A heartbeat shows within 200 ms that the path is back.
void expect_quick_return(const Run& run, Service service) {
    for (const Duration outage : {110ms, 450ms, 850ms, 1700ms}) {
        Experiment it({.run = run, .service = service});
        it.send_at_rate(300);
        it.run_for(200ms);
        it.begin_measuring();
        it.run_for(100ms);
        const std::uint64_t cut = it.world.begin_fault({.kind = BOWLINE_FAULT_DATA_CUT, .nodes = {"a1"}});
        it.run_for(outage);
        it.world.end_fault(cut);
        it.run_for(100ms);
        expect_at_most("further ms after " + text_of(outage), it.finish().longest_wait_ms() - in_ms(outage), 250);
    }
}

BOWLINE_NETWORK_SUITE(Outage);

TEST_P(Outage, UnicastGoesOnSoon) { expect_quick_return(GetParam(), Service::unicast); }
TEST_P(Outage, ATopicGoesOnSoon) { expect_quick_return(GetParam(), Service::topic); }
TEST_P(Outage, CommitsGoOnSoon) { expect_quick_return(GetParam(), Service::replicated); }

TEST_P(Outage, ACutInOneDirectionEndsAsSoon) {
    for (const Duration round_trip : {200us, 8000us, 30'000us}) {
        for (const Duration outage : {300ms, 500ms, 700ms, 900ms}) {
            Experiment it({.run = GetParam(), .round_trip = round_trip});
            it.send_at_rate(100);
            it.run_for(500ms);
            it.begin_measuring();
            it.cut_for("a1", "b1", outage);
            expect_at_most("further ms after " + text_of(outage) + " at " + text_of(round_trip),
                           it.finish().longest_wait_ms() - in_ms(outage), 250 + 3 * in_ms(round_trip));
        }
    }
}

// The message arrives, and a heartbeat repeats its ack once the way back is open.
TEST_P(Outage, IsNotTakenForARoundTrip) {
    for (const Duration outage : {300ms, 500ms, 900ms}) {
        Experiment it({.run = GetParam()});
        it.send_at_rate(100);
        it.measure(500ms);
        it.run_for(10ms);
        it.send_burst(1);
        it.cut_for("b1", "a1", outage);
        it.run_for(500ms);
        it.begin_measuring();
        it.send_burst(1);
        it.cut_for("a1", "b1", 150us);
        const double wait = it.finish().longest_wait_ms();
        expect_at_least("ms for a lost packet after " + text_of(outage), wait, 0.3);
        expect_at_most("ms for a lost packet after " + text_of(outage), wait, 3);
    }
}

TEST_P(Outage, APauseOfTheReceiverIsForgottenAMinuteLater) {
    Experiment it({.run = GetParam()});
    it.send_at_rate(100);
    it.measure(1s);
    it.run_for(100ms);
    it.world.pause("b1");
    it.send_burst(1);
    it.run_for(5ms);
    it.world.resume("b1");
    it.run_for(60s);
    it.begin_measuring();
    for (int order = 0; order < 6; ++order) {
        it.send_burst(1);
        it.run_for(25us);
    }
    expect_at_most("longest wait in ms", it.finish().longest_wait_ms(), 1);
}

}  // namespace
}  // namespace bowline::network
