// The longest wait of a gateway that submits 1,000 orders a second to three replicas that sync. A commit takes up to a
// millisecond. tests/sick/ has the lasting faults of one replica.
#include <functional>

#include "tests/network/experiment.hpp"

namespace bowline::network {
namespace {

void expect_wait(const Run& run, const char* failover_after, double bound_ms,
                 const std::function<void(Experiment&)>& fault) {
    Experiment it({.run = run, .service = Service::replicated, .settings = {{"failover_after", failover_after}}});
    it.send_at_rate(1000);
    it.run_for(200ms);
    it.begin_measuring();
    fault(it);
    it.run_for(400ms);
    expect_at_most("longest wait in ms", it.finish().longest_wait_ms(), bound_ms);
}

void isolate_leader(Experiment& it) { it.world.partition({"r1"}, {"*"}); }

void crash_while_etcd_elects(Experiment& it, const std::string& replica) {
    const std::uint64_t election =
        it.world.begin_fault({.kind = BOWLINE_FAULT_PARTITION, .nodes = {"*"}, .others = {"etcd"}});
    it.world.crash(replica);
    it.run_for(1500ms);
    it.world.end_fault(election);
}

BOWLINE_NETWORK_SUITE(Leader);

// A world sends no ICMP, so a crash is noticed no sooner than silence.
TEST_P(Leader, Crashes) {
    expect_wait(GetParam(), "250ms", 260, [](Experiment& it) { it.world.crash("r1"); });
}

TEST_P(Leader, Vanishes) { expect_wait(GetParam(), "250ms", 260, isolate_leader); }
TEST_P(Leader, VanishesWithAShortFailoverAfter) { expect_wait(GetParam(), "10ms", 15, isolate_leader); }

TEST_P(Leader, StopsInOrder) {
    expect_wait(GetParam(), "250ms", 5, [](Experiment& it) {
        it.send_burst(1);
        it.world.stop("r1");
        it.send_burst(1);
    });
}

TEST_P(Leader, CommitsWithoutEtcd) {
    expect_wait(GetParam(), "250ms", 2, [](Experiment& it) { it.world.partition({"*"}, {"etcd"}); });
}

TEST_P(Leader, CrashesWhileEtcdElects) {
    expect_wait(GetParam(), "250ms", 1800, [](Experiment& it) { crash_while_etcd_elects(it, "r1"); });
}

TEST_P(Leader, LosesAFollowerWhileEtcdElects) {
    expect_wait(GetParam(), "250ms", 1800, [](Experiment& it) { crash_while_etcd_elects(it, "r3"); });
}

TEST_P(Leader, StaysUnderLossWithAShortFailoverAfter) {
    Experiment it(
        {.run = GetParam(), .service = Service::replicated, .loss = 0.05, .settings = {{"failover_after", "10ms"}}});
    it.send_at_rate(1000);
    expect_at_most("takeovers", static_cast<double>(it.measure(2s).takeovers), 0);
}

}  // namespace
}  // namespace bowline::network
