// Faults that begin and end one by one, by hand and at random.
#include "two_nodes.hpp"

namespace bowline::testing {
namespace {

struct PartialFault : TwoNodes {
    /// Of one message from a to b.
    std::int64_t latency_ms() {
        const auto before = world.elapsed();
        send("probe");
        EXPECT_TRUE(arrives(b->texts.size() + 1));
        return (world.elapsed() - before) / 1ms;
    }
    [[nodiscard]] bool has_etcd() const { return a.engine().health()->is_etcd_connected; }
};

TEST_F(PartialFault, APartitionEndsAloneAndLeavesDelaysOtherCutsAndDeadNodes) {
    const auto dead = world.start(node("dead"));
    world.crash("dead");
    world.set_link("a", "b", {.delay = 30ms});
    world.partition({"a"}, {"b", "dead"});
    world.partition({"a"}, {"etcd"});
    const OpenFault first = world.faults().at(0);
    EXPECT_EQ(first.text, "a is cut off from b, dead");
    EXPECT_THAT(first.fault.others, ElementsAre("b", "dead"));
    EXPECT_EQ(first.began, world.elapsed());
    world.end_fault(first.id);
    world.end_fault(first.id);
    world.end_fault(world.begin_fault({BOWLINE_FAULT_CRASH, {"dead"}}));
    EXPECT_EQ(latency_ms(), 30);
    EXPECT_FALSE(has_etcd());
    EXPECT_FALSE(dead.is_up());
}

TEST_F(PartialFault, OfTwoThatOverlapTheOtherStays) {
    for (const FaultSpec& fault : {FaultSpec{BOWLINE_FAULT_PAUSE, {"b"}}, FaultSpec{BOWLINE_FAULT_STUCK_PROGRAM, {"b"}},
                                   FaultSpec{BOWLINE_FAULT_DATA_CUT, {"b"}},
                                   FaultSpec{.kind = BOWLINE_FAULT_LOSS, .nodes = {"b"}, .share = 1}}) {
        b->texts.clear();
        const auto first = world.begin_fault(fault);
        const auto second = world.begin_fault(fault);
        send("one");
        world.end_fault(first);
        world.run_for(100ms);
        EXPECT_TRUE(b->texts.empty()) << world.report();
        world.end_fault(second);
        EXPECT_TRUE(arrives(1));
    }
    const auto crash = world.begin_fault({BOWLINE_FAULT_CRASH, {"b"}});
    world.end_fault(world.begin_fault({BOWLINE_FAULT_POWER_CUT, {"b"}}));
    EXPECT_FALSE(b.is_up());
    world.end_fault(crash);
    EXPECT_TRUE(b.is_up());
}

TEST_F(PartialFault, TheWorstDelayApplies) {
    const auto worst = world.begin_fault({.kind = BOWLINE_FAULT_DELAY, .nodes = {"a"}, .time = 40ms});
    world.begin_fault({.kind = BOWLINE_FAULT_DELAY, .nodes = {"b"}, .time = 3ms});
    EXPECT_EQ(latency_ms() / 10, 4);
    world.end_fault(worst);
    world.run_for(1s);
    EXPECT_EQ(latency_ms(), 3);
}

TEST_F(PartialFault, OfARandomDelayAndASettingTheLatestApplies) {
    latency_ms();
    world.set_link("*", "*", {.delay = 90ms});
    world.start_random_faults({.kinds = BOWLINE_FAULT_DELAY, .longest = 100h});
    ASSERT_TRUE(world.run_until([&] { return !world.faults().empty(); }, 2s));
    world.stop_random_faults();
    EXPECT_LE(latency_ms(), world.faults().back().fault.time * 5 / 4 / 1ms + 1);
    world.set_link("*", "*", {});
    world.run_for(1s);
    EXPECT_EQ(latency_ms(), 0);
}

TEST_F(PartialFault, TheEndOfARandomOneUndoesASettingButNoFaultThatStays) {
    world.set_disk_full("a");
    const auto staying = world.begin_fault({BOWLINE_FAULT_FULL_DISK, {"b"}});
    world.start_random_faults({.kinds = BOWLINE_FAULT_FULL_DISK, .every = 5ms, .longest = 10ms});
    world.run_for(200ms);
    world.stop_random_faults();
    world.run_for(20ms);
    EXPECT_THAT(world.faults(), ElementsAre(::testing::Field(&OpenFault::id, staying)));
}

TEST_F(PartialFault, AFullDiskThatStaysOutlastsTheRestartOfAProgramThatHasEnded) {
    int starts = 0;
    const auto c = world.start(with_journal(node("c")), [&](Engine& engine) {
        return Steps{
            [&engine, is_first = ++starts == 1] { is_first ? void(engine.stop()) : void(engine.poll(Recorded())); }};
    });
    const auto staying = world.begin_fault({BOWLINE_FAULT_FULL_DISK, {"c"}});
    world.start_random_faults({.kinds = BOWLINE_FAULT_CLOCK_SKEW, .every = 20ms, .longest = 1ms});
    ASSERT_TRUE(world.run_until([&] { return starts == 2; }, 10s));
    world.run_for(100ms);
    EXPECT_TRUE(c.is_up());
    EXPECT_THAT(world.faults(), ::testing::Contains(::testing::Field(&OpenFault::id, staying)));
    EXPECT_FALSE(world.store("c").write("key", "x"));
}

TEST_F(PartialFault, AOneWayCutLeavesTheOtherDirectionAndEtcd) {
    latency_ms();
    world.run_for(100ms);
    world.begin_fault({BOWLINE_FAULT_ONE_WAY_CUT, {"b"}});
    EXPECT_EQ(latency_ms(), 0);
    world.run_for(100ms);
    EXPECT_EQ(a.engine().peer("b")->status().acknowledged, 1);
    EXPECT_TRUE(b.engine().health()->is_etcd_connected);
}

TEST_F(PartialFault, TheDataNetworkAndEtcdFailApart) {
    const auto cut = world.begin_fault({BOWLINE_FAULT_ETCD_CUT, {"a"}});
    EXPECT_FALSE(has_etcd());
    EXPECT_EQ(latency_ms(), 0);
    world.end_fault(cut);
    world.begin_fault({BOWLINE_FAULT_DATA_CUT, {"a"}});
    EXPECT_TRUE(world.run_until(
        [&] { return a->find(Kind::peer_down) != nullptr && b->find(Kind::peer_down) != nullptr; }, 20s));
    EXPECT_TRUE(has_etcd());
}

TEST_F(PartialFault, ASlowDiskHoldsUpOnlyWhatWaitsForASync) {
    Publisher topic = *a.engine().publish("t", {.deliver = Deliver::synced});
    ASSERT_TRUE(b.engine().subscribe("t", {.from = From::first}));
    world.run_for(1s);
    const auto slow = world.begin_fault({.kind = BOWLINE_FAULT_SLOW_DISK, .nodes = {"a"}, .time = 1h});
    ASSERT_TRUE(topic.send("synced").accepted());
    world.run_for(1s);
    EXPECT_EQ(latency_ms(), 0);
    world.end_fault(slow);
    world.run_for(50ms);
    EXPECT_THAT(b->texts, ElementsAre("probe", "synced"));
}

TEST_F(PartialFault, ASlowProgramTakesFewerSteps) {
    int steps = 0;
    world.start(node("slow"), [&](Engine& /*engine*/) { return Steps{[&] { ++steps; }}; });
    world.begin_fault({.kind = BOWLINE_FAULT_SLOW_PROGRAM, .nodes = {"slow"}, .time = 50ms});
    world.run_for(1s);
    EXPECT_EQ(steps, 20);
}

TEST_F(PartialFault, AStuckProgramKeepsItsJournalAndItsEntryInEtcd) {
    Publisher topic = *a.engine().publish("t");
    world.begin_fault({BOWLINE_FAULT_STUCK_PROGRAM, {"a"}});
    ASSERT_TRUE(topic.send("one").accepted());
    world.run_for(70s);
    EXPECT_EQ(topic.status().synced, 1);
    EXPECT_TRUE(b.engine().members()->at(0).listed);
    EXPECT_NE(b->find(Kind::peer_down), nullptr) << "an inline worker is stuck with its program";
}

TEST_F(PartialFault, ADedicatedWorkerGoesOnBesideAStuckProgram) {
    const auto c = world.start(dedicated(node("c")), record);
    world.run_for(100ms);
    const auto stuck = world.begin_fault({BOWLINE_FAULT_STUCK_PROGRAM, {"c"}});
    Peer peer = *a.engine().peer("c");
    ASSERT_TRUE(peer.send("one").accepted());
    world.run_for(10s);
    EXPECT_EQ(a->find(Kind::peer_down), nullptr);
    EXPECT_EQ(peer.status().acknowledged, 1);
    EXPECT_TRUE(c->texts.empty());
    world.end_fault(stuck);
    world.run_for(1ms);
    EXPECT_THAT(c->texts, ElementsAre("one"));
}

TEST_F(PartialFault, ADedicatedWorkerServesTheTopicsOfAStuckProgram) {
    const auto c = world.start(dedicated(node("c")), reader_of("in"));
    Publisher in = *a.engine().publish("in");
    Publisher out = *c.engine().publish("out");
    ASSERT_TRUE(b.engine().subscribe("out"));
    world.run_for(1s);
    const auto stuck = world.begin_fault({BOWLINE_FAULT_STUCK_PROGRAM, {"c"}});
    world.set_link("c", "b", {.loss = 0.3});
    for (const std::string& text : numbers(50)) {
        ASSERT_TRUE(in.send(text).accepted() && out.send(text).accepted());
        world.run_for(2ms);
    }
    world.run_for(2s);
    EXPECT_EQ(b->texts, numbers(50));
    EXPECT_TRUE(c->texts.empty());
    world.end_fault(stuck);
    world.run_for(1ms);
    EXPECT_EQ(c->texts, numbers(50));
}

TEST_F(PartialFault, ADedicatedWorkerTransmitsDuringASlowSyncAndLeavesAClaimAlone) {
    world.start(dedicated(node("c")), [&](Engine& engine) {
        return [&](const Message& /*message*/) {
            EXPECT_TRUE(engine.peer("a")->send("early").accepted() && engine.peer("b")->send("one").accepted());
            std::optional<Claim> claim = engine.peer("b")->try_claim(1);
            ASSERT_TRUE(claim);
            world.store("c").sync();
            EXPECT_THAT(a->texts, ElementsAre("early"));
            EXPECT_EQ(a->find(Kind::peer_down), nullptr);
            claim->bytes()[0] = std::byte{'2'};
            EXPECT_TRUE(claim->commit().accepted());
        };
    });
    world.run_for(100ms);
    world.begin_fault({.kind = BOWLINE_FAULT_SLOW_DISK, .nodes = {"c"}, .time = 5s});
    ASSERT_TRUE(a.engine().peer("c")->send("go").accepted());
    EXPECT_TRUE(arrives(2));
    EXPECT_THAT(b->texts, ElementsAre("one", "2"));
}

TEST_F(PartialFault, AWrongOneIsRefused) {
    const std::vector<std::pair<FaultSpec, std::string>> cases = {
        {{BOWLINE_FAULT_ALL, {"a"}}, "exactly one kind"},
        {{BOWLINE_FAULT_PAUSE}, "PAUSE needs 'nodes'"},
        {{BOWLINE_FAULT_PAUSE, {"a", "b"}}, "has one node"},
        {{BOWLINE_FAULT_PAUSE, {"*"}}, "has no node '*'"},
        {{BOWLINE_FAULT_DATA_CUT, {"a"}, {"b"}}, "does not use 'others'"},
        {{BOWLINE_FAULT_ONE_WAY_CUT, {"a"}, {"c"}}, "has no 'c'"},
        {{BOWLINE_FAULT_ONE_WAY_CUT, {"a"}, {"etcd"}}, "ETCD_CUT"},
        {{.kind = BOWLINE_FAULT_LOSS, .nodes = {"a"}, .share = 2}, "from 0 to 1"},
        {{.kind = BOWLINE_FAULT_SLOW_DISK, .nodes = {"a"}, .time = -1s}, "give a time"},
        {{.kind = BOWLINE_FAULT_SLOW_LINK, .nodes = {"a"}, .bits_per_second = 1}, "from 1 kbit/s"},
        {{.kind = BOWLINE_FAULT_SLOW_LINK, .nodes = {"a"}, .bits_per_second = 1000}, "room for a packet"},
    };
    for (const auto& wrong : cases) {
        EXPECT_THAT(refusal_of([&] { world.begin_fault(wrong.first); }), HasSubstr(wrong.second));
    }
    EXPECT_THAT(refusal_of([&] { world.end_fault(1); }), HasSubstr("has had no fault 1"));
    EXPECT_THAT(refusal_of([&] { world.start_random_faults({.staying = 2}); }), HasSubstr("'staying'"));
    EXPECT_TRUE(world.faults().empty());
}

TEST_F(PartialFault, RandomOnesOfEveryKindStayUntilTheTestEndsThem) {
    world.start_random_faults(
        {.kinds = BOWLINE_FAULT_EXTENDED, .every = 20ms, .longest = 1ms, .keep_running = {"a"}, .staying = 1});
    std::uint32_t kinds = 0;
    std::uint64_t last = 0;
    while (kinds != BOWLINE_FAULT_EXTENDED && world.elapsed() < 60s) {
        world.run_for(20ms);
        ASSERT_TRUE(a.is_up());
        for (const OpenFault& open : world.faults()) {
            kinds |= static_cast<std::uint32_t>(open.fault.kind);
            world.end_fault(last = open.id);
        }
    }
    EXPECT_EQ(kinds, BOWLINE_FAULT_EXTENDED);
    EXPECT_TRUE(b.is_up());
    world.start_random_faults({.kinds = BOWLINE_FAULT_ETCD_CUT, .longest = 1ms, .staying = 1});
    ASSERT_TRUE(world.run_until([&] { return !world.faults().empty(); }, 2s));
    world.stop_random_faults();
    const std::size_t count = world.faults().size();
    world.run_for(5s);
    EXPECT_EQ(world.faults().size(), count);
    EXPECT_GT(world.faults().at(0).id, last);
}

TEST(World, ASeedGivesTheFaultsThatItGaveInRelease060) {
    World world({.seed = 3});
    for (const char* const name : {"a", "b", "c"}) {
        world.start(node(name));
    }
    world.start_random_faults();
    world.run_for(15s);
    for (const char* const line :
         {"0.447749 s  c's clock is 3504ms behind", "1.026506 s  a is cut off from everything",
          "1.387837 s  a has a full disk", "2.061842 s  a loses 46% of its packets", "2.450650 s  b is paused",
          "2.488965 s  a fault ends: b is paused", "3.153339 s  b loses power",
          "6.058026 s  b's packets are delayed by 31436us", "12.377455 s  a is stopped in order"}) {
        EXPECT_THAT(world.report(), HasSubstr(line));
    }
}

TEST(Seeds, ReplicasCommitEachOrderOnceUnderFaultsOfEveryKind) {
    for (const std::uint64_t seed : seeds(5)) {
        World world({.seed = seed});
        const ReplicaSet set(world, 200);
        world.start_random_faults({.kinds = BOWLINE_FAULT_EXTENDED,
                                   .every = 100ms,
                                   .longest = 1s,
                                   .keep_running = {"gateway"},
                                   .staying = 0.1});
        world.run_for(3s);
        world.heal();
        EXPECT_TRUE(world.run_until([&] { return set.reader->texts.size() >= 200; }, 60s));
        EXPECT_TRUE(set.reader->texts == numbers(200)) << world.report();
    }
}

}  // namespace
}  // namespace bowline::testing
