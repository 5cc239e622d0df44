// Several engines on one node, and nodes that come and go.
#include "two_nodes.hpp"

namespace bowline::testing {
namespace {

/// Passes what its first engine gets on to `b`, through a second one.
struct Relay {
    void step() {
        static_cast<void>(first.wait());
        static_cast<void>(second.wait());
        first.poll([&](const Message& it) { EXPECT_TRUE(second.peer("b")->send(it.text()).accepted()); });
        second.poll(of_second);
    }

    Engine& first;
    Engine second = *Engine::start(with_journal(node("out")));
    Recorded of_second = {};
};

struct TwoEngines : TwoNodes {
    void SetUp() override { world.run_for(100ms); }

    Node<Relay> relay = world.start(node("in"), [](Engine& engine) { return Relay{engine}; });
};

TEST_F(TwoEngines, EachWakesTheProgramAndAnswersOperators) {
    ASSERT_TRUE(a.engine().peer("out")->send("direct").accepted());
    world.run_for(500us);
    EXPECT_THAT(relay->of_second.texts, ElementsAre("direct"));
    ASSERT_TRUE(a.engine().peer("in")->send("relayed").accepted());
    world.run_for(500us);
    EXPECT_THAT(b->texts, ElementsAre("relayed"));
    EXPECT_THAT(world.ctl("out", R"({"command":"view"})"), HasSubstr(R"("node":"out")"));
}

TEST_F(TwoEngines, ACutOfTheNodeHitsBothButDoesNotDivideThem) {
    world.partition({"in"}, {"*"});
    ASSERT_TRUE(a.engine().peer("out")->send("from outside").accepted());
    ASSERT_TRUE(relay->first.peer("out")->send("from inside").accepted());
    world.run_for(100ms);
    EXPECT_THAT(relay->of_second.texts, ElementsAre("from inside"));
    EXPECT_FALSE(relay->second.health()->is_etcd_connected);
}

TEST_F(TwoEngines, TheyShareTheDiskAndEndTogether) {
    ASSERT_TRUE(relay->second.publish("t")->send("kept").accepted());
    world.run_for(100ms);
    ASSERT_TRUE(relay->second.peer("b")->send("lost").accepted());
    world.crash("in");
    world.restart("in");
    Publisher topic = *relay->second.publish("t");
    EXPECT_EQ(topic.status().sent, 1);
    world.set_disk_full("in");
    ASSERT_TRUE(topic.send("no room").accepted());
    EXPECT_TRUE(world.run_until([&] { return relay->of_second.find(Kind::journal_full) != nullptr; }, 1s));
    EXPECT_TRUE(b->texts.empty());
}

TEST_F(TwoEngines, EachNeedsANameOfItsOwn) {
    EXPECT_THAT(refusal_of([&] { world.start(node("out")); }), HasSubstr("an engine on the node 'in'"));
    world.start(node("c"), [](Engine& /*engine*/) {
        EXPECT_THAT(Engine::start(node("c")).error().message, HasSubstr("a name of its own"));
        EXPECT_THAT(Engine::start(node("a")).error().message, HasSubstr("choose another name"));
        return Recorded();
    });
}

TEST_F(TwoEngines, TheSecondsNameIsRefusedWhereANodeIsMeant) {
    const std::string advice = "'out' is an engine on the node 'in': give that node's name";
    EXPECT_THAT(refusal_of([&] { world.crash("out"); }), HasSubstr(advice));
    EXPECT_THAT(refusal_of([&] { world.store("out").sync(); }), HasSubstr(advice));
}

TEST_F(TwoEngines, AFaultThatCanAffectNoPacketIsRefused) {
    const auto refusal = [&](const FaultSpec& fault) { return refusal_of([&] { world.begin_fault(fault); }); };
    EXPECT_THAT(refusal({BOWLINE_FAULT_ONE_WAY_CUT, {"a"}, {"a"}}), HasSubstr("no link carries packets from a to a"));
    EXPECT_THAT(refusal({BOWLINE_FAULT_ONE_WAY_CUT, {"*"}, {"datagrams"}}), HasSubstr("from * to datagrams"));
    EXPECT_THAT(refusal({BOWLINE_FAULT_LOSS, {"in"}, {"out"}, 0.5}), HasSubstr("from in to out"));
    EXPECT_THAT(refusal({BOWLINE_FAULT_ETCD_CUT, {"datagrams"}}), HasSubstr("does not use etcd"));
    EXPECT_TRUE(world.faults().empty());
    world.begin_fault({BOWLINE_FAULT_ONE_WAY_CUT, {"a"}, {"a", "b"}});
    world.begin_fault({BOWLINE_FAULT_ONE_WAY_CUT, {"*"}, {"*"}});
    world.begin_fault({BOWLINE_FAULT_LOSS, {"a"}, {"datagrams"}, 0.5});
    world.partition({"a"}, {"a"});
    EXPECT_EQ(world.faults().size(), 4);
}

TEST(World, TheReportSaysThatAStartHasFailed) {
    World world;
    world.start(with_journal(node("a"), {"orders=a,b,c"}));
    world.crash("a");
    world.set_disk_full("a");
    EXPECT_THAT(refusal_of([&] { world.restart("a"); }), HasSubstr("disk is full: end that fault"));
    EXPECT_THAT(world.report(), HasSubstr("a has failed to start"));
    EXPECT_THAT(world.report(), HasSubstr("a is down, and its disk is full"));
}

TEST_F(TwoNodes, ARemovedNodeStaysAwayAndLosesItsDiskAndItsFaults) {
    ASSERT_TRUE(a.engine().publish("t")->send("one").accepted() && world.store("a").write("key", "x"));
    world.run_for(100ms);
    world.set_disk_full("a");
    world.remove("a");
    EXPECT_TRUE(world.faults().empty());
    world.heal();
    EXPECT_FALSE(a.is_up());
    EXPECT_EQ(world.start(with_journal(node("a"))).engine().publish("t")->status().sent, 0);
    EXPECT_EQ(world.store("a").read("key"), "");
}

TEST_F(TwoNodes, AnEngineThatTheTestKeepsOutlivesItsRemovedNode) {
    std::optional<Engine> kept;
    world.start(node("c"),
                [&](Engine& /*engine*/) { return record(kept.emplace(*Engine::start(with_journal(node("d"))))); });
    Publisher topic = *kept->publish("t");
    world.remove("c");
    EXPECT_EQ(topic.send("late").status, SendStatus::closed);
    EXPECT_EQ(kept->wait_for(1s).status, WaitStatus::closed);
    EXPECT_EQ(kept->poll(Recorded()), 0);
    const auto health = kept->health();
    EXPECT_FALSE(health && health->is_etcd_connected);
}

TEST(Seeds, MoreNamesComeAndGoThanAWorldHasAddresses) {
    World world;
    const auto server = world.start(node("server"), record);
    for (const std::string& number : numbers(110)) {
        const std::string name = "job-" + number;
        const auto job = world.start(node(name), record);
        ASSERT_TRUE(job.engine().peer("server")->send(number).accepted());
        world.run_for(500ms);
        ASSERT_TRUE(server.engine().peer(name)->send("done").accepted());
        ASSERT_TRUE(world.run_until([&] { return !job->texts.empty(); }, 1s));
        world.stop(name);
        world.remove(name);
    }
    EXPECT_EQ(server->texts, numbers(110));
}

}  // namespace
}  // namespace bowline::testing
