// A replicated topic with the replicas a and b. One node submits, so its numbers are also those of the topic.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <tuple>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "bowline/journal.hpp"
#include "engine/observe/admin.hpp"
#include "engine/state.hpp"
#include "engine/topics/topics.hpp"
#include "tests/engine/topics/nodes.hpp"
#include "topics/replicas/figures.hpp"

namespace bowline::tests {
namespace {

class ReplicatedTopics : public Topics {
protected:
    void SetUp() override {
        a.emplace(replica("a"));
        b.emplace(replica("b"));
        c.emplace(config_of("c"));
        topic = *c->engine.publish("orders", {.submit = true});
        ASSERT_TRUE(c->engine.subscribe("orders", {.from = From::first}));
    }
    [[nodiscard]] virtual Config replica(const std::string& name) const {
        Config config = config_of(name);
        config.journal = disk.path() + "/" + name;
        config.replicas = {"orders=a,b"};
        config.set_failover_after(std::chrono::minutes(1));  // only a hand-over changes the leader
        return config;
    }
    [[nodiscard]] bool commit(std::uint64_t count, std::size_t size) {
        return publish(count, size) && until([&] {
                   return topic.submitter_status().committed == topic.status().sent &&
                          c->logs["c:orders"].messages == topic.status().sent;
               });
    }
    [[nodiscard]] static engine::Topics& topics_of(const TopicNode& node) {
        return *detail::Access::state(node.engine).topics.get();
    }
    /// The others go on polling, since the stop waits for a successor.
    void stop(std::optional<TopicNode>& node) {
        TopicNode leaving = *std::exchange(node, std::nullopt);
        // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): Engine::stop() would not return in between
        auto* const state = const_cast<detail::EngineState*>(&detail::Access::state(leaving.engine));
        ASSERT_TRUE(detail::begin_stop(state, std::chrono::minutes(1)));
        ASSERT_TRUE(until([&] { return detail::step_stop(state) || (detail::take_turn(state, leaving, 256), false); }));
    }

    tools::ScratchFolder disk;
};

INSTANTIATE_TEST_SUITE_P(Ways, ReplicatedTopics,
                         testing::Values(std::tuple(Config::Mode::inline_, TopicWay::shared_log),
                                         std::tuple(Config::Mode::dedicated, TopicWay::host_stream)),
                         name_of_way);

// Guards R38, R39, R40.
TEST_P(ReplicatedTopics, NumbersGoOnWhenTheLeaderStops) {
    EXPECT_EQ(topic.message_max(), 262'016U);
    ASSERT_TRUE(commit(3, 0) && commit(3, topic.message_max()) && commit(1000, 64));
    EXPECT_EQ(topic.submitter_status().leader.name(), "a");
    ASSERT_TRUE(publish(1000, 64));
    stop(a);
    ASSERT_TRUE(commit(1000, 64));
    EXPECT_TRUE(b->has_heard("leadership_gained b:orders"));
    EXPECT_EQ(topic.submitter_status().leader.name(), "b");
    EXPECT_EQ(c->logs["c:orders"].first, 1U);
    EXPECT_FALSE(c->has_heard("topic_rewound") || c->has_heard("submissions_uncertain"));
}

// Guards R36, R37.
TEST_P(ReplicatedTopics, AReplicaWhoseFolderIsDeletedFetchesEverything) {
    ASSERT_TRUE(commit(500, 64));
    stop(b);
    std::filesystem::remove_all(disk.path() + "/b");
    ASSERT_TRUE(commit(500, 64));
    b.emplace(replica("b"));
    ASSERT_TRUE(b->engine.subscribe("orders", {.from = From::first}));
    ASSERT_TRUE(until([&] { return b->logs["b:orders"].messages == 1000; }));
    EXPECT_EQ(b->logs["b:orders"].epoch, c->logs["c:orders"].epoch);
}

TEST_P(ReplicatedTopics, TheLeadersSubscriptionHasAMessageInThePollThatCommitsIt) {
    ASSERT_TRUE(a->engine.subscribe("orders", {.from = From::first}));
    ASSERT_TRUE(commit(1, 8) && until([&] { return a->logs["a:orders"].messages == 1; }));
    for (std::uint64_t number = 2; number <= 20; ++number) {
        ASSERT_TRUE(publish(1, 8));
        ASSERT_TRUE(until([&] { return topics_of(*a).replica_calls().figures().replicas.at(0).committed == number; }));
        EXPECT_EQ(a->logs["a:orders"].messages, number);
    }
}

TEST_P(ReplicatedTopics, NoCommitWaitsForAThreadThatReadsTheFigures) {
    ASSERT_TRUE(commit(10, 8));
    {
        const std::scoped_lock reading(topics_of(*a).manager.context().lock, topics_of(*b).manager.context().lock,
                                       topics_of(*c).manager.context().lock);
        ASSERT_TRUE(publish(1000, 64) && until([&] { return c->logs["c:orders"].messages == 1010; }));
    }
    EXPECT_EQ(topics_of(*a).replica_calls().figures().replicas.at(0).committed, 1010U);
}

class ReplicatedTopicsInMemory : public ReplicatedTopics {
protected:
    [[nodiscard]] Config replica(const std::string& name) const override {
        Config config = ReplicatedTopics::replica(name);
        config.replicas_in_memory = {"orders"};
        config.set_journal_write_delay(std::chrono::hours(1));
        config.set_journal_sync_delay(std::chrono::hours(1));
        return config;
    }
};

INSTANTIATE_TEST_SUITE_P(Ways, ReplicatedTopicsInMemory,
                         testing::Values(std::tuple(Config::Mode::inline_, TopicWay::shared_log),
                                         std::tuple(Config::Mode::dedicated, TopicWay::host_stream)),
                         name_of_way);

TEST_P(ReplicatedTopicsInMemory, TheFiguresShowWhatIsNotOnDisk) {
    const auto journal = [&] { return engine::admin_of(a->engine).topics().journals.at(0); };
    // The first round is due at once, and storing the replica's state also writes its log.
    do {
        ASSERT_TRUE(commit(10, 64));
        ASSERT_LT(topic.status().sent, 1000U);
    } while (journal().written == topic.status().sent);
    EXPECT_LE(journal().synced, journal().written);
    EXPECT_EQ(journal().unsynced, topic.status().sent - journal().synced);
    EXPECT_LE(journal().written, list_journal(disk.path() + "/a")->at(0).newest);
}

TEST_P(ReplicatedTopics, AHandlerThatThrowsDisturbsNoReplica) {
    ASSERT_TRUE(a->engine.subscribe("orders", {.from = From::first}));
    ASSERT_TRUE(commit(1, 8) && until([&] { return a->logs["a:orders"].messages == 1; }));
    a->limit = 0;
    ASSERT_TRUE(publish(20, 8));
    std::uint64_t last = 1;
    const auto refuse = [&](const Message& message) {
        EXPECT_EQ(message.submitter(), "c");
        EXPECT_EQ(message.submission_number(), ++last);
        throw std::runtime_error("refused");
    };
    ASSERT_TRUE(until([&] {
        try {
            a->engine.poll(refuse);
        } catch (const std::runtime_error&) {
            return last == 21;
        }
        return false;
    }));
    EXPECT_TRUE(commit(0, 8));
}

TEST_P(ReplicatedTopics, AnotherThreadSubmitsAndClosingWaitsForTheCommit) {
    Sender sender = *topic.open_sender();
    std::thread([&] {
        for (std::uint64_t number = 1; number <= 100; ++number) {
            EXPECT_TRUE(sender.send(numbered(number, 16)).accepted());
        }
    }).join();
    ASSERT_TRUE(topic.close());
    ASSERT_TRUE(until([&] { return c->has_heard("topic_closed c:orders"); }));
    EXPECT_EQ(topic.submitter_status().committed, 100U);
    topic = *c->engine.publish("orders", {.submit = true});
    ASSERT_TRUE(until([&] { return topic.submitter_status().first != 0; }));
    EXPECT_EQ(topic.submitter_status().first, 101U);
    EXPECT_TRUE(commit(1, 16));
}

TEST_P(ReplicatedTopics, AMessageThatWaitsKeepsTheArrivalTimeOfItsPacket) {
    using Clock = std::chrono::system_clock;
    Config config = config_of("c");
    config.arrival_times = Config::ArrivalTimes::on;
    stop(c);
    c.emplace(config);
    topic = *b->engine.publish("orders", {.submit = true});
    ASSERT_TRUE(c->engine.subscribe("orders", {.from = From::first}) && commit(1, 64));

    c->limit = 0;
    Peer to_c = *a->engine.peer("c");
    const auto unicast_arrives = [&] {
        const SendResult sent = to_c.send("x");
        return sent && until([&] { return to_c.status().acknowledged >= sent.number; });
    };
    Clock::time_point submitted;
    for (int i = 0; i < 2; ++i) {  // even these polls read the first message
        submitted = Clock::now();
        ASSERT_TRUE(publish(1, 64) && until([&] { return topic.submitter_status().committed == topic.status().sent; }));
        // A unicast message can overtake the packet within one turn of the worker. The one after it cannot.
        a->engine.poll(*a);
        ASSERT_TRUE(unicast_arrives() && unicast_arrives());
    }
    const Clock::time_point received = Clock::now();
    std::optional<Clock::time_point> arrival;
    const auto note_last = [&](const Message& message) {
        if (!message.topic().empty() && message.number() == 3) {
            arrival = message.arrival_time();
        }
    };
    ASSERT_TRUE(until([&] { return c->engine.poll(note_last), arrival.has_value(); }));
    EXPECT_GE(arrival, submitted);
    // A message in a shared topic log has no packet, and gets the time of the poll that reads it.
    EXPECT_LE(arrival, shares_logs() ? Clock::now() : received);
}

// Guards R42.
TEST_P(ReplicatedTopics, AnotherThreadLearnsWhichOfItsMessagesHaveExpired) {
    ASSERT_TRUE(topic.close());
    ASSERT_TRUE(until([&] { return c->has_heard("topic_closed c:orders"); }));
    topic = *c->engine.publish("orders", {.submit = true, .expire_after = std::chrono::nanoseconds(1)});
    Sender sender = *topic.open_sender();
    std::thread([&] {
        for (std::uint64_t number = 1; number <= 100; ++number) {
            EXPECT_TRUE(sender.send(numbered(number, 16)).accepted());
        }
    }).join();
    std::uint64_t next = 1;
    ASSERT_TRUE(until([&] {
        if (const std::optional<Sender::Report> report = sender.take_report()) {
            EXPECT_EQ(std::exchange(next, report->last + 1), report->first);
            EXPECT_EQ(report->certainty, Certainty::undelivered);
        }
        return next == 101 && c->has_heard("submissions_dropped c:orders");
    }));
    EXPECT_FALSE(topic.is_committed(1) || topic.is_committed(100));
    EXPECT_EQ(topics_of(*a).replica_calls().figures().replicas.at(0).last, 0U);
    EXPECT_EQ(topics_of(*c).replica_calls().figures().submitters.at(0).dropped, 100U);
}

TEST_P(ReplicatedTopics, WrongUsesAreExplained) {
    using testing::HasSubstr;
    EXPECT_THAT(a->engine.publish("orders").error().message, HasSubstr("set the option submit"));
    EXPECT_THAT(c->engine.publish("orders", {.submit = true}).error().message, HasSubstr("publishes it already"));
    EXPECT_THAT(c->engine.publish("x", {.hold_for_all = true, .submit = true}).error().message,
                HasSubstr("cannot be combined"));
    EXPECT_THAT(c->engine.publish("x", {.submit = true, .service = "a b"}).error().message, HasSubstr("without space"));
    Publisher results = *c->engine.publish("results", {.submit = true, .service = "matcher"});
    EXPECT_EQ(results.send("fill").status, SendStatus::no_cause);
    EXPECT_THAT(results.set_input("a b").error().message, HasSubstr("the name 'a b'"));
    EXPECT_TRUE(results.set_cause(0) && results.send("fill").accepted());
    EXPECT_FALSE(results.set_input("orders")) << "it has a cause already";
    EXPECT_FALSE(topic.set_input("results")) << "it is no service";
    EXPECT_THAT(topic.set_cause(1).error().message, HasSubstr("set the option service"));
    EXPECT_THAT(c->engine.load_snapshot("orders").error().message, HasSubstr("only a replica"));
}

}  // namespace
}  // namespace bowline::tests
