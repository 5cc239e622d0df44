#include <array>
#include <future>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "bowline/request.hpp"
#include "two_nodes.hpp"

namespace bowline::testing {
namespace {

TEST_F(TwoNodes, AMessageTakesTheDelayOfItsLink) {
    world.set_link("a", "*", {.delay = 30ms});
    const auto before = world.elapsed();
    send("one");
    ASSERT_TRUE(arrives(1));
    EXPECT_EQ((world.elapsed() - before) / 100us, 300);
}

TEST_F(TwoNodes, LossAPartitionAndAPauseHoldAMessageBackUntilTheyEnd) {
    const std::array<std::function<void()>, 3> faults = {[&] { world.set_link("a", "b", {.loss = 1}); },
                                                         [&] { world.partition({"b"}, {"a"}); },
                                                         [&] { world.pause("b"); }};
    for (std::size_t count = 0; count != faults.size(); ++count) {
        faults[count]();
        send(std::to_string(count + 1));
        world.run_for(3s);
        EXPECT_EQ(b->texts.size(), count);
        world.heal();
        ASSERT_TRUE(arrives(count + 1));
    }
    EXPECT_EQ(b->texts, numbers(3));
}

TEST_F(TwoNodes, AStopDeliversAndTellsThePeerButACrashDoesNeither) {
    send("lost");
    world.crash("a");
    world.run_for(500ms);
    EXPECT_EQ(b->find(Kind::peer_down), nullptr);
    EXPECT_THAT(refusal_of([&] { a->texts.clear(); }), HasSubstr("'a' is down"));
    world.restart("a");
    send("cancel all");
    world.stop("a");
    world.run_for(1ms);
    EXPECT_THAT(b->texts, ElementsAre("cancel all"));
    EXPECT_FALSE(b.engine().peer("a")->status().up);
}

TEST_F(TwoNodes, AFullDiskHoldsATopicUntilThereIsRoom) {
    Publisher topic = *a.engine().publish("t", {.deliver = Deliver::synced});
    ASSERT_TRUE(b.engine().subscribe("t", {.from = From::first}));
    world.set_disk_full("a");
    ASSERT_TRUE(topic.send("one").accepted());
    ASSERT_TRUE(world.run_until([&] { return a->find(Kind::journal_full) != nullptr; }, 1s));
    EXPECT_TRUE(b->texts.empty());
    world.set_disk_full("a", false);
    EXPECT_TRUE(arrives(1));
}

// Guards R50.
TEST_F(TwoNodes, ASubscriberThatHasMissedThousandsOfTopicsGoesOnWithThoseThatAreOpen) {
    ASSERT_TRUE(b.engine().subscribe(">", {.from = From::first}));
    Publisher lasting = *a.engine().publish("lasting");
    ASSERT_TRUE(lasting.send("1").accepted());
    ASSERT_TRUE(arrives(1));
    world.partition({"a"}, {"b"});
    ASSERT_TRUE(world.run_until([&] { return a->find(Kind::peer_down) != nullptr; }, 20s));
    for (int day = 0; day != 1400; ++day) {
        ASSERT_TRUE(a.engine().publish("day." + std::to_string(day), {.history_bytes = 1U << 16U})->close());
        world.run_for(day % 100 == 0 ? 1s : 0s);
    }
    ASSERT_TRUE(lasting.send("2").accepted());
    world.run_for(1s);
    world.heal();
    ASSERT_TRUE(arrives(2));
    EXPECT_EQ(b->texts, numbers(2));
    EXPECT_EQ(b->find(Kind::topic_ended), nullptr) << "the frames of the closed topics were kept";
}

TEST_F(TwoNodes, AProgramReadsTheJournalOnItsOwnDisk) {
    ASSERT_TRUE(a.engine().publish("t")->send("kept").accepted());
    world.stop("a");
    std::vector<std::uint64_t> read;
    world.start(node("a"), [&](Engine& /*engine*/) {
        JournalReader reader = *JournalReader::open("journal", "t");
        for (auto entry = reader.next(); entry->kind != JournalEntry::Kind::end; entry = reader.next(1s)) {
            entry->kind == JournalEntry::Kind::message ? read.push_back(entry->bytes.size()) : void();
        }
        return Recorded();
    });
    EXPECT_THAT(read, ElementsAre(4));
    EXPECT_GT(world.elapsed(), 1s);
}

TEST_F(TwoNodes, ARequestIsAnsweredOrTimesOutInSimulatedTime) {
    world.start(node("server"), [](Engine& /*engine*/) {
        return [](const Message& it) { static_cast<void>(Request::from(it)->answer("yes")); };
    });
    Requests requests;
    const auto client = world.start(node("client"), [&](Engine& engine) {
        return Steps{[&] {
            static_cast<void>(engine.wait(requests.time_left()));
            engine.poll(requests);
            requests.expire();
        }};
    });
    std::vector<Reply::Outcome> outcomes;
    for (const char* const peer : {"b", "server"}) {
        ASSERT_TRUE(requests
                        .send(*client.engine().peer(peer), "?", 2345ms,
                              [&](const Reply& it) { outcomes.push_back(it.outcome); })
                        .accepted());
    }
    const auto before = world.elapsed();
    ASSERT_TRUE(world.run_until([&] { return requests.open() == 0; }, 3s));
    EXPECT_THAT(outcomes, ElementsAre(Reply::Outcome::answered, Reply::Outcome::timed_out));
    EXPECT_EQ((world.elapsed() - before) / 1ms, 2345);
}

TEST_F(TwoNodes, OnlyTheSkewedNodeHasAnotherTimeOfDay) {
    const auto clock =
        world.start(node("clock"), [](Engine& engine) { return Counting(engine, "t", {.timestamps = true}, 1); });
    world.set_clock_skew("clock", -1h);
    std::chrono::nanoseconds age{};
    world.start(node("reader"), [&](Engine& engine) {
        reader_of("t")(engine);
        return [&](const Message& it) { age = system_now() - *it.send_time(); };
    });
    world.run_for(1s);
    EXPECT_EQ(age / 1s, 3600);
    EXPECT_EQ(clock->sent, 1);
}

TEST_F(TwoNodes, AProgramMayWaitOrPollInALoopAndEndItself) {
    const auto job = world.start(node("job"), [](Engine& engine) {
        Peer peer = *engine.peer("b");
        while (!peer.status().up && engine.wait()) {
            engine.poll(Recorded());
        }
        return Steps{[&engine, peer]() mutable {
            EXPECT_TRUE(peer.send("one").accepted());
            while (peer.status().handled == 0) {
                engine.poll(Recorded());
            }
            engine.stop();
        }};
    });
    ASSERT_TRUE(world.run_until([&] { return !job.is_up(); }, 1s));
    EXPECT_THAT(b->texts, ElementsAre("one"));
}

TEST_F(TwoNodes, AProgramThatNeverReturnsFailsTheWorld) {
    world.start(node("stuck"), [](Engine& engine) {
        return Steps{[&] {
            while (engine.wait()) {
                engine.poll(Recorded());
            }
        }};
    });
    EXPECT_THAT(refusal_of([&] { world.run_for(1s); }), HasSubstr("on the node 'stuck': its program has not returned"));
}

TEST_F(TwoNodes, AnEndlessLoopOfPollsLosesItsEngineAndTheReportSaysWhomItHasHeldUp) {
    world.start(node("stuck"), [](Engine& engine) {
        return Steps{[&engine, self = *engine.peer("stuck")]() mutable {
            while (self.deliver_fragments(false)) {
                engine.poll(Recorded());
            }
        }};
    });
    while (a.engine().wait()) {
        a.engine().poll(*a);
    }
    EXPECT_THAT(world.report(), HasSubstr("a is held up until a call of stuck returns"));
    EXPECT_THROW(world.run_for(1s), WorldError);
}

TEST_F(TwoNodes, ARelativeFolderIsOnTheSimulatedDisk) {
    world.start(node("recorder"), [](Engine& /*engine*/) {
        EXPECT_TRUE(JournalRecorder::open("recorded"));
        EXPECT_TRUE(list_journal("./recorded"));
        return Recorded();
    });
    EXPECT_FALSE(list_journal("recorded"));
}

TEST_F(TwoNodes, AProgramsExceptionReachesTheTestAndEndsTheRun) {
    world.start(node("thrower"),
                [](Engine& /*engine*/) { return [](const Message& /*it*/) { throw std::range_error("bad"); }; });
    ASSERT_TRUE(a.engine().peer("thrower")->send("one").accepted());
    EXPECT_THROW(world.run_for(1h), std::range_error);
    EXPECT_LT(world.elapsed(), 1s);
    EXPECT_THROW(world.heal(), WorldError);
}

TEST_F(TwoNodes, AFalseConditionEndsAtItsDeadlineWithTheReport) {
    ASSERT_TRUE(a.engine().publish("t")->send("one").accepted());
    a.engine().log(Config::LogLevel::warning, "a \x1b line");
    world.cut_power("b");
    const auto before = world.elapsed();
    ::testing::internal::CaptureStderr();
    EXPECT_FALSE(world.run_until([] { return false; }, 5s));
    const std::string printed = ::testing::internal::GetCapturedStderr();
    EXPECT_EQ(world.elapsed() - before, 5s);
    for (const char* const text : {"BOWLINE_SEEDS=1\n", "b loses power", "b is down",
                                   "a is running\n  peers in its view: none\n  publishes 't': sent 1", " line\n"}) {
        EXPECT_THAT(printed, HasSubstr(text));
    }
    EXPECT_EQ(printed.find('\x1b'), std::string::npos);
}

TEST_F(TwoNodes, ANodeThatIsCutOffFromEtcdKeepsItsPeers) {
    world.partition({"a"}, {"etcd"});
    world.run_for(70s);
    EXPECT_FALSE(a.engine().health()->is_etcd_connected);
    EXPECT_FALSE(b.engine().members()->at(0).listed);
    send("one");
    EXPECT_TRUE(arrives(1));
    world.heal();
    EXPECT_TRUE(b.engine().members()->at(0).listed);
}

TEST_F(TwoNodes, WrongCallsAreRefusedAndChangeNothing) {
    EXPECT_THAT(refusal_of([] { const World second; }), HasSubstr("has a world already"));
    EXPECT_THAT(refusal_of([&] { world.crash("c"); }), HasSubstr("no node 'c': start it first, or use one of a, b"));
    EXPECT_THAT(refusal_of([&] { world.partition({"a"}, {"c"}); }), HasSubstr("has no 'c'"));
    EXPECT_THAT(refusal_of([&] { world.start(node("a")); }), HasSubstr("running already"));
    EXPECT_THAT(refusal_of([&] { world.start(node("etcd")); }), HasSubstr("cannot name a node"));
    EXPECT_THAT(refusal_of([&] { world.set_link("a", "b", {.loss = 5}); }), HasSubstr("from 0 to 1"));
    EXPECT_THAT(refusal_of([&] { world.run_for(-1s); }), HasSubstr("give a time"));
    EXPECT_THAT(refusal_of([&] { world.start_random_faults({.every = 1ns}); }), HasSubstr("'every'"));
    EXPECT_THAT(refusal_of([&] { world.send_datagram("239.1.1.1:1", {}); }), HasSubstr("no ingest"));
    EXPECT_THAT(std::async(std::launch::async, refusal_of, [&] { world.heal(); }).get(),
                HasSubstr("belongs to the thread"));
    EXPECT_TRUE(world.run_until(
        [&] { return refusal_of([&] { world.crash("a"); }).starts_with("a program or a condition"); }, 0s));
    EXPECT_THAT(Engine::start(node("real")).error().message, HasSubstr("this thread has a simulated world"));
    EXPECT_THAT(refusal_of([&] { world.start(node("")); }), HasSubstr("'name' is missing"));
    EXPECT_THAT(a.engine().open_group({}).error().message, HasSubstr("a simulated engine"));
    EXPECT_THAT(a.engine().descriptor().error().message, HasSubstr("wait()"));
    send("one");
    EXPECT_TRUE(arrives(1));
}

TEST(World, OnlyAPowerCutLosesWhatIsWrittenAndNotSynced) {
    const auto kept_after = [](void (World::*fault)(const std::string&), std::uint64_t seed) {
        World world({.seed = seed});
        Config config = with_journal(node("a"));
        config.journal_sync_delay_ns = 1'000'000'000;
        const auto a = world.start(config, [](Engine& engine) { return Counting(engine, "t", {}, 5); });
        world.run_for(200ms);
        (world.*fault)("a");
        world.restart("a");
        return a->topic.status().sent;
    };
    std::uint64_t least = 5;
    for (std::uint64_t seed = 1; seed <= 6; ++seed) {
        EXPECT_EQ(kept_after(&World::crash, seed), 5);
        least = std::min(least, kept_after(&World::cut_power, seed));
    }
    EXPECT_LT(least, 5);
}

TEST(World, LoadsTheDesksFileWithoutItsKeysAndAppliesItsPermissions) {
    World world;
    Config config = *Config::load(BOWLINE_EXAMPLES "/desk/desk.toml");
    const auto named = [&](const char* name) {
        config.name = name;
        return config;
    };
    world.start(named("gateway"), [](Engine& engine) { return Counting(engine, "orders", {}, 3); });
    const auto ops = world.start(named("ops"), reader_of("orders"));
    const auto intern = world.start(named("intern"), reader_of(">"));
    world.run_for(1s);
    EXPECT_EQ(ops->texts, numbers(3));
    EXPECT_TRUE(intern->texts.empty());
    EXPECT_TRUE(ops.engine().reload_file()->empty());
    config.log_level = "info";
    EXPECT_EQ(ops.engine().reload(named("ops"))->size(), 1);
}

Config on_a_card(const std::string& name, const std::string& more = "") {
    const Result<Config> config = Config::parse("name = '" + name + R"('
        device = "pci:0000:3b:00.0"
        address = "192.0.2.1/24"
        vlan = 7
        mtu = 9000
        mode = "dedicated"
        cpu = 200
        prefault = "on"
        views = "etcd"
        etcd = ["https://192.0.2.9:2379"]
        etcd_ca_file = "/etc/absent.pem"
        cluster = "desk"
        multicast = "239.9.0.0/24"
        )" + more,
                                                "desk.toml");
    return config ? *config : throw WorldError(config.error().message);
}

TEST(World, StandsInForACardAndCarriesMulticast) {
    World world;
    world.start(on_a_card("feed"), [](Engine& engine) { return Counting(engine, "t", {}, 100); });
    const auto reader = world.start(on_a_card("reader"), reader_of("t"));
    world.set_link("*", "*", {.loss = 0.05});
    ASSERT_TRUE(world.run_until([&] { return reader->texts == numbers(100); }, 5s));
    const std::vector<Counter> counters = reader.engine().counters();
    EXPECT_TRUE(std::ranges::any_of(
        counters, [](const Counter& it) { return it.name.starts_with("multicast") && it.value > 50; }));
}

TEST(World, AnIngestMergesItsLinesAndReportsAGap) {
    const std::string ingest =
        "[[ingest]]\ntopic = 'feed'\nformat = 'custom'\nnumber = '0:2:big'\nlines = ['239.1.1.1:3000', "
        "'239.1.1.1:3000/vlan=8']\n";
    World world;
    world.start(on_a_card("handler", ingest));
    const auto reader = world.start(on_a_card("reader"), reader_of("feed"));
    for (const std::string text : {"01a", "01b", "02b", "04a", "04b"}) {
        world.send_datagram(text.ends_with('a') ? "239.1.1.1:3000" : "239.1.1.1:3000/vlan=8",
                            std::as_bytes(std::span(text)));
        world.run_for(1ms);
    }
    world.run_for(1s);
    EXPECT_THAT(reader->texts, ElementsAre("01a", "02b", "04a")) << world.report();
    ASSERT_NE(reader->find(Kind::ingest_gap), nullptr);
    EXPECT_EQ(reader->find(Kind::ingest_gap)->first, '0' * 256 + '3');
    EXPECT_THAT(refusal_of([&] { world.start(on_a_card("player", ingest + "capture = 'day.pcap'")); }),
                HasSubstr("leave 'capture' out"));
}

TEST(World, AnEngineThatOutlivesItsWorldHasStopped) {
    std::optional<Engine> kept;
    {
        World world;
        world.start(with_journal(node("a")),
                    [&](Engine& engine) { return Counting(kept.emplace(std::move(engine)), "t", {}, 5); });
        world.run_for(1s);
    }
    EXPECT_FALSE(kept->publish("u"));
    EXPECT_FALSE(kept->members());
    EXPECT_LT(std::chrono::abs(system_now() - std::chrono::system_clock::now()), 1min);
}

/// Returns the trace's hash and the report.
std::string run_replicas(std::uint64_t seed) {
    World world({.seed = seed});
    const ReplicaSet set(world, 300);
    world.start_random_faults({.every = 200ms, .keep_running = {"gateway"}});
    world.run_for(4s);
    world.heal();
    EXPECT_TRUE(world.run_until([&] { return set.reader->texts.size() >= 300; }, 60s));
    EXPECT_TRUE(set.reader->texts == numbers(300)) << world.report();
    return std::to_string(world.trace_hash()) + world.report();
}

TEST(Seeds, ReplicasCommitEachOrderOnceAndInOrder) {
    for (const std::uint64_t seed : seeds(5)) {
        run_replicas(seed);
    }
}

TEST(World, ASeedGivesTheSameRunAlsoBesideOtherWorlds) {
    const std::string alone = run_replicas(7);
    auto other = std::async(std::launch::async, run_replicas, 8);
    auto same = std::async(std::launch::async, run_replicas, 7);
    EXPECT_EQ(same.get(), alone);
    EXPECT_NE(other.get().substr(0, 15), alone.substr(0, 15));
}

}  // namespace
}  // namespace bowline::testing
