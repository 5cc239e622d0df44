// What a subscriber gets of topics that are closed, and what programs are told in place of silence.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "programs.hpp"

namespace bowline::testing {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

/// Keeps a line for each event of a topic, and one for each run of its messages.
struct TopicDiary {
    void on_message(const Message& message) {
        const std::string start = std::string(message.topic()) + " messages ";
        if (lines.empty() || !lines.back().starts_with(start) || message.number() != last + 1) {
            lines.emplace_back();
            first = message.number();
        }
        last = message.number();
        lines.back() = start + std::to_string(first) + "-" + std::to_string(last);
    }
    void on_event(const Event& event) {
        if (event.topic().empty() || event.kind == Kind::topic_started) {
            starts += event.topic().empty() ? 0U : 1U;
            return;
        }
        lines.push_back(std::string(event.topic()) + " " + event.name() + " " + std::to_string(event.first) + "-" +
                        std::to_string(event.last) + (event.certainty == Certainty::uncertain ? "?" : ""));
    }

    Subscription subscription = {};
    std::vector<std::string> lines = {};
    unsigned starts = 0;
    std::uint64_t first = 0;
    std::uint64_t last = 0;
};

struct ClosedTopics : ::testing::Test {
    void start_gateway(Config config = with_journal(node("gateway"))) { gateway = world.start(config, record); }
    void start_reader(const SubscribeOptions& options = {.from = From::first}, bool includes_closed = false) {
        reader = world.start(node("reader"), [options, includes_closed](Engine& engine) {
            TopicDiary diary{.subscription = *engine.subscribe("fills.*", options)};
            EXPECT_TRUE(!includes_closed || diary.subscription.include_closed_topics());
            return diary;
        });
        world.run_for(1s);
    }
    /// Returns the options with which its next process resumes.
    SubscribeOptions kill_reader() {
        SubscribeOptions options{.from = From::first, .positions = reader->subscription.positions()};
        world.crash("reader");
        return options;
    }
    Publisher open(const std::string& name, int count, const PublishOptions& options = {}) {
        Publisher topic = *gateway.engine().publish(name, options);
        send(topic, count);
        return topic;
    }
    void send(Publisher& topic, int count) {
        while (count-- != 0) {
            EXPECT_TRUE(topic.send("fill").accepted());
        }
        world.run_for(500ms);
    }
    void close(Publisher topic) {
        gateway->events.clear();
        ASSERT_TRUE(topic.close());
        ASSERT_TRUE(world.run_until([&] { return gateway->find(Kind::topic_closed) != nullptr; }, 20s));
        world.run_for(100ms);
    }
    void stop_gateway() {
        world.stop("gateway");
        ASSERT_TRUE(world.run_until([&] { return !gateway.is_up(); }, 20s));
    }
    /// The reader has 5 of Monday's 9 messages, and is down.
    std::pair<Publisher, SubscribeOptions> read_half_of_monday() {
        start_reader();
        Publisher monday = open("fills.mon", 5);
        SubscribeOptions resumed = kill_reader();
        send(monday, 4);
        return {monday, resumed};
    }

    World world;
    Node<Recorded> gateway;
    Node<TopicDiary> reader;
};

// Guards R56.
TEST_F(ClosedTopics, AReaderThatWasAwayGetsTheRestAndTheDaysSinceFromARestartedPublisher) {
    start_gateway();
    close(open("fills.sun", 2));
    const auto [monday, resumed] = read_half_of_monday();
    close(monday);
    close(open("fills.tue", 3));
    stop_gateway();
    start_gateway();
    start_reader(resumed);
    EXPECT_THAT(reader->lines, ElementsAre("fills.mon messages 6-9", "fills.mon topic_ended 0-9",
                                           "fills.tue messages 1-3", "fills.tue topic_ended 0-3"));
    EXPECT_EQ(gateway->find(Kind::subscriber_joined), nullptr);
    EXPECT_EQ(gateway->find(Kind::topic_closed), nullptr);

    start_reader(kill_reader());
    EXPECT_THAT(reader->lines, IsEmpty());
    EXPECT_EQ(reader->starts, 0U);
}

TEST_F(ClosedTopics, ATopicThatWasNotClosedHasNoEndAndGoesOnWithoutAnotherStart) {
    start_gateway();
    const SubscribeOptions resumed = read_half_of_monday().second;
    stop_gateway();
    start_gateway();
    start_reader(resumed);
    EXPECT_THAT(reader->lines, ElementsAre("fills.mon messages 6-9"));
    open("fills.mon", 2);
    EXPECT_THAT(reader->lines, ElementsAre("fills.mon messages 6-11"));
    EXPECT_EQ(reader->starts, 1U);
}

TEST_F(ClosedTopics, TheLogOfACrashedPublisherIsRecoveredAndCanBePublishedAgain) {
    start_gateway();
    const SubscribeOptions resumed = read_half_of_monday().second;
    world.cut_power("gateway");
    start_gateway();
    start_reader(resumed);
    open("fills.mon", 1);
    EXPECT_THAT(reader->lines, ElementsAre("fills.mon messages 6-10"));
    EXPECT_EQ(reader->starts, 1U);
}

TEST_F(ClosedTopics, ANewSubscriptionGetsOldDaysOnlyIfItAsks) {
    start_gateway();
    close(open("fills.mon", 2));
    close(open("other", 2));
    stop_gateway();
    start_gateway();
    close(open("fills.tue", 3));
    start_reader();
    EXPECT_THAT(reader->lines, IsEmpty());
    kill_reader();
    start_reader({.from = From::first}, true);
    EXPECT_THAT(reader->lines, ElementsAre("fills.mon messages 1-2", "fills.mon topic_ended 0-2",
                                           "fills.tue messages 1-3", "fills.tue topic_ended 0-3"));
    EXPECT_THAT(reader.engine().subscribe("now")->include_closed_topics().error().message, HasSubstr("starts now"));
}

TEST_F(ClosedTopics, ASubscriptionAwaitsThemUntilItHasHadTheLast) {
    start_gateway();
    close(open("fills.mon", 2));
    close(open("fills.tue", 3));
    start_reader();
    EXPECT_FALSE(reader->subscription.awaits_closed_topics());
    ASSERT_TRUE(reader->subscription.include_closed_topics());
    ASSERT_TRUE(world.run_until([&] { return !reader->subscription.awaits_closed_topics(); }, 20s));
    EXPECT_THAT(reader->lines, ElementsAre("fills.mon messages 1-2", "fills.mon topic_ended 0-2",
                                           "fills.tue messages 1-3", "fills.tue topic_ended 0-3"));
}

TEST_F(ClosedTopics, APublisherReadsItsOwnClosedTopic) {
    start_gateway();
    close(open("fills.mon", 3));
    ASSERT_TRUE(gateway.engine().subscribe("fills.*", {.from = From::first})->include_closed_topics());
    world.run_for(1s);
    EXPECT_EQ(gateway->texts.size(), 3U);
    EXPECT_NE(gateway->find(Kind::topic_ended), nullptr);
}

TEST_F(ClosedTopics, AReaderThatIsCutOffForAWholeTopicGetsItAfterThePublishersRestart) {
    start_gateway();
    start_reader({});
    world.partition({"gateway"}, {"reader"});
    close(open("fills.mon", 3, {.hold_limit = 1s}));
    stop_gateway();
    start_gateway();
    world.heal();
    world.run_for(10s);
    EXPECT_THAT(reader->lines, ElementsAre("fills.mon messages 1-3", "fills.mon topic_ended 0-3"));
}

TEST_F(ClosedTopics, AMarkThatAPowerCutHasSetBackHidesNoTopic) {
    start_gateway();
    std::vector<Publisher> topics;
    for (const char* const name : {"fills.a", "fills.b", "fills.c", "fills.d", "fills.e", "fills.f"}) {
        topics.push_back(open(name, 1));
    }
    world.start(node("reader"), record);
    world.run_for(60s);
    world.crash("reader");
    world.partition({"gateway"}, {"reader"});
    start_reader({});
    world.run_for(60s);
    for (Publisher& topic : topics) {
        send(topic, 2);
    }
    world.cut_power("gateway");
    start_gateway();
    world.heal();
    world.run_for(10s);
    EXPECT_THAT(reader->lines, AllOf(SizeIs(topics.size()), Each(EndsWith("messages 2-3"))));
}

TEST_F(ClosedTopics, AReaderThatIsCutOffForAWholeTopicGetsItAlthoughItsNameIsOpenAgain) {
    for (const bool has_journal : {true, false}) {
        start_gateway(has_journal ? with_journal(node("gateway")) : node("gateway"));
        start_reader({});
        world.partition({"gateway"}, {"reader"});
        close(open("fills.mon", 3, {.hold_limit = 1s}));
        open("fills.mon", 2);
        world.heal();
        world.run_for(10s);
        EXPECT_EQ(reader->lines,
                  (has_journal ? std::vector<std::string>{"fills.mon messages 1-5"}
                               : std::vector<std::string>{"fills.mon topic_incomplete 1-3", "fills.mon messages 1-2"}));
        kill_reader();
        world.crash("gateway");
    }
}

TEST_F(ClosedTopics, AReaderOfLatestValuesKeepsItsPositionUntilTheyAreRestored) {
    start_gateway();
    start_reader();
    Publisher status = open("fills.status", 1);
    SubscribeOptions resumed = kill_reader();
    resumed.when_behind = Behind::latest;
    ASSERT_TRUE(status.send_keyed(1, "halted").accepted());
    stop_gateway();
    start_gateway();
    start_reader(resumed);
    EXPECT_THAT(reader->lines, ElementsAre("fills.status topic_incomplete 2-0?"));
    open("fills.status", 0, {.restore_latest = true});
    EXPECT_THAT(reader->lines, Contains("fills.status messages 2-2"));
}

// Guards R56.
TEST_F(ClosedTopics, WithoutAJournalTheLossIsReportedByNumberOnce) {
    start_gateway(node("gateway"));
    const auto [monday, resumed] = read_half_of_monday();
    close(monday);
    close(open("fills.tue", 3));
    start_reader(resumed);
    EXPECT_THAT(reader->lines, ElementsAre("fills.mon topic_incomplete 6-9", "fills.tue topic_incomplete 1-3"));
    start_reader(kill_reader());
    EXPECT_THAT(reader->lines, IsEmpty());
}

TEST_F(ClosedTopics, TheLossIsReportedBeforeANewTopicOfTheSameName) {
    start_gateway(node("gateway"));
    const auto [monday, resumed] = read_half_of_monday();
    close(monday);
    open("fills.mon", 2);
    start_reader(resumed);
    EXPECT_THAT(reader->lines, ElementsAre("fills.mon topic_incomplete 6-9", "fills.mon messages 1-2"));
}

TEST_F(ClosedTopics, AfterACrashWithoutAJournalTheRestIsUncertain) {
    start_gateway(node("gateway"));
    start_reader();
    open("fills.mon", 5);
    world.crash("gateway");
    start_gateway(node("gateway"));
    open("fills.tue", 0);
    world.run_for(5s);
    EXPECT_THAT(reader->lines, ElementsAre("fills.mon messages 1-5", "fills.mon topic_incomplete 6-0?"));
}

TEST_F(ClosedTopics, AReaderWithoutPermissionLearnsNothingOfThem) {
    Config config = with_journal(node("gateway"));
    start_gateway(config);
    const auto [monday, resumed] = read_half_of_monday();
    close(monday);
    close(open("fills.tue", 3));
    config.permissions = {{.topics = "fills.none", .publish = {"gateway"}, .subscribe = {"*"}},
                          {.topics = ">", .publish = {"gateway"}, .subscribe = {"risk"}}};
    ASSERT_TRUE(gateway.engine().reload(config));
    start_reader(resumed, true);
    EXPECT_THAT(reader->lines, ElementsAre("fills.mon topic_incomplete 6-0?"));
}

TEST_F(ClosedTopics, MoreReadersThanAreServedAtATimeAllGetTheirTurn) {
    Config config = with_journal(node("gateway"));
    config.peers_max = 32;
    start_gateway(config);
    close(open("fills.mon", 3));
    std::vector<Node<Recorded>> readers;
    for (int index = 0; index != 20; ++index) {
        readers.push_back(world.start(node("r" + std::to_string(index)), [](Engine& engine) {
            EXPECT_TRUE(engine.subscribe("fills.*", {.from = From::first})->include_closed_topics());
            return Recorded();
        }));
    }
    world.run_for(1s);
    EXPECT_TRUE(std::ranges::all_of(readers, [](const Node<Recorded>& it) { return it->texts.size() == 3; }));
}

TEST_F(ClosedTopics, InitialValuesAreUncertainOnceRetentionHasRemovedMessages) {
    Config config = with_journal(node("gateway"));
    config.journal_segment_bytes = 65'536;
    config.journal_retain_bytes = 131'072;
    start_gateway(config);
    Publisher status = open("fills.status", 0);
    ASSERT_TRUE(status.send_keyed(1, "halted").accepted());
    for (int round = 0; round != 8; ++round) {
        ASSERT_TRUE(status.send(std::string(60'000, 'x')).accepted());
        world.run_for(500ms);
    }
    stop_gateway();
    start_gateway(config);
    open("fills.status", 0, {.restore_latest = true});
    reader = world.start(node("reader"), [](Engine& engine) {
        TopicDiary diary{.subscription = *engine.subscribe("fills.*", {.keys = {{1}}, .initial_values = true})};
        EXPECT_TRUE(diary.subscription.report_initial_values());
        return diary;
    });
    world.run_for(1s);
    EXPECT_THAT(reader->lines, ElementsAre("fills.status initial_values_complete 10-0?"));
}

TEST_F(ClosedTopics, TheLogNamesALossIfTheHandlerTakesNoEvents) {
    start_gateway(node("gateway"));
    const auto [monday, resumed] = read_half_of_monday();
    close(monday);
    std::vector<std::string> logged;
    Config config = node("reader");
    config.on_log = [&logged](Config::LogLevel /*level*/, std::string_view line) { logged.emplace_back(line); };
    world.start(config, [options = resumed](Engine& engine) {
        EXPECT_TRUE(engine.subscribe("fills.*", options));
        return [](const Message& /*message*/) {};
    });
    world.run_for(1s);
    world.crash("reader");
    EXPECT_THAT(logged, Contains(HasSubstr("messages 6 to 9 of topic 'fills.mon' from 'gateway' are missing")));
}

TEST_F(ClosedTopics, EachSavedSnapshotIsCalledStoredOrDiscarded) {
    world.start(with_journal(node("r2"), {"orders=r1,r2"}));
    const Node<Recorded> replica = world.start(with_journal(node("r1"), {"orders=r1,r2"}), reader_of("orders"));
    world.start(node("gateway"), [](Engine& engine) { return Counting(engine, "orders", {.submit = true}, 3); });
    ASSERT_TRUE(world.run_until([&] { return replica->texts.size() == 3; }, 20s));
    EXPECT_FALSE(replica.engine().report_snapshots("other"));
    ASSERT_TRUE(replica.engine().report_snapshots("orders"));
    const std::uint64_t epoch = replica->find(Kind::topic_started)->last;
    for (const std::uint64_t next : {2U, 3U, 4U}) {  // without a poll in between, so the third replaces the second
        ASSERT_TRUE(replica.engine().save_snapshot({"r1", "orders", epoch, next}, std::as_bytes(std::span("state"))));
    }
    world.run_for(2s);
    std::vector<std::pair<Kind, std::uint64_t>> told;
    for (const Event& event : replica->events) {
        if (event.kind == Kind::snapshot_stored || event.kind == Kind::snapshot_discarded) {
            EXPECT_EQ(event.last, epoch);
            EXPECT_EQ(event.topic(), "orders");
            told.emplace_back(event.kind, event.first);
        }
    }
    EXPECT_THAT(told, ElementsAre(std::pair(Kind::snapshot_discarded, 3U), std::pair(Kind::snapshot_stored, 2U),
                                  std::pair(Kind::snapshot_stored, 4U)));
}

// Guards R17.
TEST_F(ClosedTopics, SkippedNumbersAreAGapAndAHolderMissesNothingElse) {
    start_gateway(node("gateway"));
    start_reader();
    Publisher topic = open("fills.mon", 1, {.hold_for = {"reader"}});
    ASSERT_TRUE(topic.send("fill"));
    EXPECT_EQ(topic.skip(3)->status, SendStatus::back_pressured);
    world.run_for(500ms);
    EXPECT_EQ(topic.skip(3)->number, 5U);
    EXPECT_EQ(topic.send("fill").status, SendStatus::back_pressured);
    world.run_for(500ms);
    send(topic, 2);
    EXPECT_THAT(reader->lines,
                ElementsAre("fills.mon messages 1-2", "fills.mon topic_gap 3-5", "fills.mon messages 6-7"));
    EXPECT_THAT(topic.skip(0).error().message, HasSubstr("at least one"));
    EXPECT_FALSE(topic.skip(UINT64_MAX));
    close(topic);
    EXPECT_EQ(topic.skip(1)->status, SendStatus::closed);
}

TEST_F(ClosedTopics, ATopicWithAJournalSkipsNoNumbers) {
    start_gateway();
    EXPECT_THAT(open("fills.mon", 1).skip(1).error().message, HasSubstr("without a journal"));
}

TEST_F(ClosedTopics, ACloseNamesTheHolderThatHasNeverJoined) {
    start_gateway(node("gateway"));
    start_reader();
    world.start(node("risk"), record);
    close(open("fills.mon", 2, {.hold_for = {"reader", "risk", "nobody"}}));
    std::vector<std::string> expired;
    for (const Event& event : gateway->events) {
        if (event.kind == Kind::hold_expired) {
            expired.push_back(std::string(event.peer.name()) + " " + std::to_string(event.last));
        }
    }
    EXPECT_THAT(expired, ElementsAre("risk 0"));
}

// Guards R39.
TEST_F(ClosedTopics, APositionInAReplicatedTopicIsAnsweredWithoutAnyReplica) {
    reader = world.start(node("reader"), [](Engine& engine) {
        return TopicDiary{.subscription =
                              *engine.subscribe("orders", {.positions = {{"reader", "orders", 65'536, 8}}})};
    });
    world.run_for(6s);
    EXPECT_THAT(reader->lines, ElementsAre("orders leader_down 0-0"));
}

}  // namespace
}  // namespace bowline::testing
