// Crashes inside a step, and the store.
#include <set>

#include "two_nodes.hpp"

namespace bowline::testing {
namespace {

struct CrashInStep : TwoNodes {
    /// Starts the node `c`, whose program only polls until it is given `work`, once.
    void SetUp() override {
        c = world.start(with_journal(node("c")), [this](Engine& engine) {
            return Steps{[&] { work ? std::exchange(work, {})(engine) : void(engine.poll(Recorded())); }};
        });
        world.run_for(100ms);
    }
    void crash_at(const std::string& point, std::function<void(Engine&)> step, std::uint64_t skip = 0) {
        work = std::move(step);
        const auto fault =
            world.begin_fault({.kind = BOWLINE_FAULT_CRASH_IN_STEP, .nodes = {"c"}, .point = point, .skip = skip});
        const auto before = world.elapsed();
        world.run_for(200ms);
        EXPECT_EQ(world.elapsed() - before, 200ms);
        EXPECT_FALSE(c.is_up());
        EXPECT_THAT(world.report(), HasSubstr("c crashes at '" + point + "'"));
        world.end_fault(fault);
        world.run_for(100ms);
    }

    std::function<void(Engine&)> work;
    Node<Steps> c;
    WorldStore store = world.store("c");
};

TEST_F(CrashInStep, AllBeforeItCountsAndNothingAfterItThoughTheCallsWork) {
    ASSERT_TRUE(c.engine().peer("b")->send("0").accepted());
    world.run_for(10ms);
    std::vector<bool> has_crashed;
    crash_at(
        "next",
        [&](Engine& engine) {
            Publisher topic = *engine.publish("t");
            for (const std::string& text : numbers(3)) {
                world.crash_point("next");
                EXPECT_TRUE(engine.peer("b")->send_now(text).accepted());
                EXPECT_TRUE(store.write("last", text) && world.store("b").write("last", text));
                EXPECT_EQ(store.read("last"), text);
                for (const auto number = topic.send(text).number; topic.status().synced != number;) {
                    engine.poll(Recorded());
                }
                has_crashed.push_back(world.has_crashed());
            }
            EXPECT_TRUE(engine.publish("another"));
            engine.stop();
            throw std::runtime_error("ignored");
        },
        2);
    EXPECT_THAT(has_crashed, ElementsAre(false, false, true));
    EXPECT_THAT(b->texts, ElementsAre("0", "1", "2"));
    EXPECT_EQ(store.read("last") + world.store("b").read("last"), "22");
    EXPECT_EQ(c.engine().publish("t")->status().sent, 2);
}

TEST_F(CrashInStep, TheEngineAndTheStoreHavePoints) {
    const std::vector<std::pair<std::string, std::function<void(Engine&)>>> calls = {
        {"wait", [](Engine& it) { EXPECT_TRUE(it.wait()); }},
        {"poll", [](Engine& it) { it.poll(Recorded()); }},
        {"send", [](Engine& it) { EXPECT_TRUE(it.peer("b")->send("x").accepted()); }},
        {"send", [](Engine& it) { EXPECT_TRUE(it.publish("t")->send("x").accepted()); }},
        {"transmit", [](Engine& it) { EXPECT_TRUE(it.peer("b")->send_now("x").accepted()); }},
        {"mark_stored",
         [](Engine& it) {
             Subscription subscription = *it.subscribe("u");
             EXPECT_TRUE(subscription.hold_until_stored() && subscription.mark_stored({}));
         }},
        {"write", [&](Engine& /*it*/) { EXPECT_TRUE(store.write("key", "x")); }},
        {"sync", [&](Engine& /*it*/) { store.sync(); }},
    };
    for (const auto& call : calls) {
        crash_at(call.first, [&](Engine& engine) {
            EXPECT_FALSE(world.has_crashed());
            call.second(engine);
            EXPECT_TRUE(world.has_crashed()) << call.first;
        });
    }
    EXPECT_TRUE(b->texts.empty());
    EXPECT_EQ(store.read("key"), "");
}

TEST_F(CrashInStep, EveryLoopThatWaitsEndsAndTakesNoTime) {
    const std::vector<std::function<bool(Engine&)>> rounds = {
        [](Engine& it) { return static_cast<bool>(it.wait()); },
        [](Engine& it) { return it.wait_for(1s).status != WaitStatus::closed; },
        [](Engine& it) { return it.poll(Recorded()) < 1000; },
        [](Engine& it) {
            EXPECT_TRUE(it.peer("b")->send("never acknowledged").accepted());
            it.stop(Recorded(), 1000h);
            return false;
        },
    };
    for (const auto& round : rounds) {
        crash_at("loop", [&](Engine& engine) {
            do {
                world.crash_point("loop");
            } while (round(engine));
        });
    }
}

TEST_F(CrashInStep, AHandlersMessagesDoNotCountAsHandled) {
    world.start(node("d"), [&](Engine& /*engine*/) {
        return [&](const Message& it) { EXPECT_TRUE(world.store("d").write("last", it.text())); };
    });
    world.run_for(100ms);
    world.begin_fault({.kind = BOWLINE_FAULT_CRASH_IN_STEP, .nodes = {"d"}, .point = "write", .skip = 1});
    Peer peer = *a.engine().peer("d");
    for (const std::string& text : numbers(3)) {
        ASSERT_TRUE(peer.send(text).accepted());
    }
    world.run_for(100ms);
    EXPECT_EQ(world.store("d").read("last"), "1");
    EXPECT_EQ(peer.status().handled, 0);
}

/// Passes on two messages, and crashes after the second. Returns the counts that a reader gets with various seeds.
std::set<std::size_t> counts_after_a_crash(const Config& config, bool uses_topic) {
    std::set<std::size_t> counts;
    for (std::uint64_t seed = 1; seed <= 16; ++seed) {
        World world({.seed = seed});
        const auto reader = world.start(node("reader"), reader_of("t"));
        world.start(config, [&](Engine& engine) {
            return [&, topic = *engine.publish("t")](const Message& it) mutable {
                EXPECT_TRUE((uses_topic ? topic.send(it.text()) : engine.peer("reader")->send(it.text())).accepted());
                world.crash_point("sent");
            };
        });
        world.run_for(100ms);
        world.begin_fault({.kind = BOWLINE_FAULT_CRASH_IN_STEP, .nodes = {"relay"}, .point = "sent", .skip = 1});
        for (const std::string& text : numbers(2)) {
            EXPECT_TRUE(reader.engine().peer("relay")->send(text).accepted());
            world.run_for(5ms);
        }
        world.heal();
        world.run_for(500ms);
        counts.insert(reader->texts.size());
    }
    return counts;
}

TEST(World, TheEnginesThreadsMayHavePassedOnWhatWasSentJustBeforeACrash) {
    EXPECT_THAT(counts_after_a_crash(node("relay"), false), ElementsAre(1));
    EXPECT_THAT(counts_after_a_crash(with_journal(node("relay")), true), ElementsAre(1, 2));
    EXPECT_THAT(counts_after_a_crash(dedicated(node("relay")), false), ElementsAre(1, 2));
    EXPECT_THAT(counts_after_a_crash(dedicated(node("relay")), true), ElementsAre(1, 2));
}

TEST_F(CrashInStep, TheReportSaysThatAPointWasNotReached) {
    world.begin_fault({.kind = BOWLINE_FAULT_CRASH_IN_STEP, .nodes = {"c"}, .point = "pol"});
    EXPECT_THAT(world.report(), HasSubstr("at 'pol', and has not got there; it has passed: poll transmit\n"));
}

TEST_F(CrashInStep, AVerySlowSyncIsNotTheProgramsFault) {
    world.remove("a");
    world.remove("b");
    world.begin_fault({.kind = BOWLINE_FAULT_SLOW_DISK, .nodes = {"c"}, .time = 121s});
    work = [&](Engine& /*engine*/) { store.sync(); };
    world.run_for(10ms);
    EXPECT_EQ(world.elapsed() / 1s, 121);
    EXPECT_TRUE(c.is_up());
}

TEST_F(CrashInStep, TheTestsOwnCallsAreNoPoints) {
    world.begin_fault({BOWLINE_FAULT_CRASH_IN_STEP, {"c"}});
    world.crash_point("test");
    c.engine().poll(Recorded());
    EXPECT_TRUE(store.write("key", "x") && c.is_up());
    EXPECT_EQ(store.read("key"), "x");
}

TEST_F(CrashInStep, CleanupCountsOnlyInAStopAndBothItAndAStartCanCrash) {
    struct Logbook {
        explicit Logbook(WorldStore its_store) : store(std::move(its_store)) { note("start "); }
        ~Logbook() { note("end "); }
        void note(const std::string& text) const { EXPECT_TRUE(store.write("log", store.read("log") + text)); }
        void step() {}
        WorldStore store;
    };
    world.stop("c");
    const auto logbook = world.start(node("c"), [&](Engine& /*engine*/) { return Logbook(store); });
    world.restart("c");
    world.crash("c");
    EXPECT_EQ(store.read("log"), "start end start ");
    const FaultSpec at_write{.kind = BOWLINE_FAULT_CRASH_IN_STEP, .nodes = {"c"}, .point = "write"};
    world.begin_fault(at_write);
    world.restart("c");
    EXPECT_FALSE(logbook.is_up());
    world.restart("c");
    EXPECT_TRUE(world.faults().empty());
    world.begin_fault(at_write);
    world.stop("c");
    EXPECT_EQ(store.read("log"), "start end start start ");
}

TEST_F(CrashInStep, APowerCutLeavesEachKeyAnyOfItsValuesSinceTheSync) {
    std::set<std::string> outcomes;
    for (int cut = 0; cut != 200; ++cut) {
        ASSERT_TRUE(store.write("x", "old") && store.write("x", "0") && store.write("y", "0"));
        store.sync();
        ASSERT_TRUE(store.write("x", "1") && store.write("x", "2") && store.write("y", "1"));
        world.cut_power("c");
        outcomes.insert(store.read("x") + store.read("y"));
    }
    EXPECT_THAT(outcomes, ElementsAre("00", "01", "10", "11", "20", "21"));
}

TEST_F(CrashInStep, TheRestOfAStepReadsWhatItWroteBeforeAPowerCut) {
    for (int attempt = 0; attempt < 10; ++attempt) {
        std::string seen;
        work = [&](Engine& /*engine*/) {
            EXPECT_TRUE(store.write("x", std::to_string(attempt)));
            world.crash_point("written");
            seen = store.read("x");
        };
        const auto fault =
            world.begin_fault({.kind = BOWLINE_FAULT_POWER_CUT_IN_STEP, .nodes = {"c"}, .point = "written"});
        world.run_for(100ms);
        EXPECT_FALSE(c.is_up());
        EXPECT_EQ(seen, std::to_string(attempt));
        world.end_fault(fault);
    }
}

TEST_F(CrashInStep, TheStoreIsAsFullAndSlowAsTheDisk) {
    world.set_disk_full("c");
    EXPECT_FALSE(store.write("key", "x"));
    EXPECT_EQ(store.read("key"), "");
    world.begin_fault({.kind = BOWLINE_FAULT_SLOW_DISK, .nodes = {"c"}, .time = 30ms});
    std::chrono::nanoseconds taken{};
    work = [&](Engine& /*engine*/) {
        const auto before = steady_now();
        store.sync();
        taken = steady_now() - before;
    };
    world.run_for(100ms);
    EXPECT_EQ(taken, 30ms);
    EXPECT_THAT(refusal_of([&] { world.store("nobody").sync(); }), HasSubstr("no node 'nobody'"));
}

}  // namespace
}  // namespace bowline::testing
