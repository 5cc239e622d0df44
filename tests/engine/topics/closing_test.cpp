// Closing topics, and publishing from other threads, in running engines.
#include <atomic>
#include <chrono>
#include <cstdint>
#include <fstream>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/engine/topics/nodes.hpp"

namespace bowline::tests {
namespace {

std::uint64_t mapped_mib() {
    std::uint64_t pages = 0;
    std::ifstream("/proc/self/statm") >> pages;
    return pages / 256;
}

// Guards R32.
TEST_P(Topics, SubscribersGetTheRestOfAClosedTopicAndThenItsEnd) {
    ASSERT_TRUE(await_offers() && b->engine.subscribe("md.*") && a->engine.subscribe("md.*"));
    topic = *a->engine.publish("md.x", {.hold_limit = kTopicPatience});
    ASSERT_TRUE(publish(2000, 500));
    std::optional<TopicClaim> claim = topic.try_claim(10);
    ASSERT_TRUE(topic.close() && topic.close());
    EXPECT_EQ(claim->commit().status, SendStatus::closed);
    EXPECT_EQ(topic.send(numbered(2001, 64)).status, SendStatus::closed);
    EXPECT_NE(a->engine.publish("md.x").error().message.find("still being closed"), std::string::npos);
    ASSERT_TRUE(until([&] {
        return b->has_heard("topic_ended a:md.x 2000") && a->has_heard("topic_ended a:md.x 2000") &&
               a->has_heard("topic_closed a:md.x 2000");
    }));
    EXPECT_EQ(a->logs["a:md.x"].messages, 2000U);
    EXPECT_EQ(b->logs["a:md.x"].messages, 2000U);
    EXPECT_EQ(topic.status().sent, 2000U);
    EXPECT_EQ(topic.name(), "md.x");
    EXPECT_EQ(topic.send_keyed(1, "x").status, SendStatus::closed);
    EXPECT_FALSE(topic.open_sender());

    topic = *a->engine.publish("md.x");
    ASSERT_TRUE(publish(3, 64) && until([&] { return b->logs["a:md.x"].messages == 3; }));
    EXPECT_EQ(b->logs["a:md.x"].epoch, topic.epoch());
}

// Guards R49.
TEST_P(Topics, TheHandleOfAClosedTopicNeverRefersToALaterOne) {
    std::vector<Publisher> closed;
    for (std::size_t day = 0; day != 4; ++day) {
        const std::string name = "md." + std::to_string(day);
        topic = closed.emplace_back(*a->engine.publish(name, {.hold_limit = std::chrono::milliseconds(1)}));
        ASSERT_TRUE(publish(day + 1, 64) && topic.open_sender() && topic.close());
        ASSERT_TRUE(until([&] { return a->has_heard("topic_closed a:" + name); }));
    }
    topic = *a->engine.publish("md.today");
    for (std::size_t day = 0; day != closed.size(); ++day) {
        EXPECT_EQ(closed[day].name(), "md." + std::to_string(day));
        EXPECT_EQ(closed[day].status().sent, day + 1);
        EXPECT_EQ(closed[day].send(numbered(1, 64)).status, SendStatus::closed);
        EXPECT_TRUE(closed[day].close() && !closed[day].try_claim(1) && closed[day].subscribers().empty());
    }
    EXPECT_EQ(topic.send("x").number, 1U);
}

// Guards R32.
TEST_P(Topics, TheFirstTopicOfANodeWaitsForHellos) {
    ASSERT_TRUE(b->engine.subscribe("md.*") && a->engine.peer("b")->send(numbered(1, 64)));
    ASSERT_TRUE(until([&] { return b->unicasts == 1; }));
    topic = *a->engine.publish("md.x", {.hold_limit = kTopicPatience});
    ASSERT_TRUE(send(64) && send(64) && topic.close());
    a->engine.poll(*a);
    EXPECT_FALSE(a->has_heard("topic_closed"));
    ASSERT_TRUE(until([&] { return b->has_heard("topic_ended a:md.x 2"); }));
    EXPECT_EQ(b->logs["a:md.x"].messages, 2U);
}

// Guards R32.
TEST_P(Topics, ClosedTopicsGiveTheirMemoryBack) {
    ASSERT_TRUE(await_offers() && b->engine.subscribe("md.*"));
    const std::uint64_t before = mapped_mib();
    for (int round = 0; round < 20; ++round) {
        const std::string name = "md." + std::to_string(round);
        topic = *a->engine.publish(name, {.history_bytes = 1U << 30U, .hold_limit = kTopicPatience});
        ASSERT_TRUE(publish(2, 64) && topic.close());
        ASSERT_TRUE(until([&] { return a->has_heard("topic_closed a:" + name + " 2"); }));
        EXPECT_EQ(b->logs["a:" + name].messages, 2U);
    }
    EXPECT_TRUE(until([&] { return mapped_mib() < before + 1000; }));
}

// Guards R20, R32.
TEST_P(Topics, AClosedJournalIsSyncedAndGoesOnInItsEpoch) {
    a.reset();
    Config config = config_of("a");
    config.journal = folder.path() + "/journal";
    a.emplace(config);
    ASSERT_TRUE(join({.hold_limit = kTopicPatience, .deliver = Deliver::synced}));
    const std::uint64_t epoch = topic.epoch();
    ASSERT_TRUE(publish(100, 64) && topic.close());
    ASSERT_TRUE(
        until([&] { return a->has_heard("topic_closed a:md.x 100") && b->has_heard("topic_ended a:md.x 100"); }));
    EXPECT_EQ(topic.status().synced, 100U);
    EXPECT_EQ(list_journal(config.journal)->at(0).state, JournalLog::State::closed);
    topic = *a->engine.publish("md.x");
    ASSERT_TRUE(publish(5, 64) && catch_up(*b));
    EXPECT_EQ(b->logs["a:md.x"].first, 101U);
    EXPECT_EQ(topic.epoch(), epoch);
}

TEST_P(Topics, SeveralThreadsPublishOnOneTopicUntilItIsClosed) {
    constexpr std::uint64_t kEach = 2000;
    ASSERT_TRUE(
        join({.history_bytes = kSmallHistory, .hold_for = {"b"}, .hold_limit = kTopicPatience, .timestamps = true}));
    std::vector<Sender> senders;
    senders.push_back(*topic.open_sender(4096));
    senders.push_back(*topic.open_sender(4096));
    std::atomic<int> done = 0;
    std::vector<std::jthread> threads;
    for (std::uint64_t key = 0; key < 2; ++key) {
        threads.emplace_back([&, key] {
            for (std::uint64_t count = 1; count <= kEach; ++count) {
                EXPECT_EQ(senders[key].send_keyed_within(key, numbered(count, 64), kTopicPatience).number, count);
            }
            ++done;
        });
    }
    std::vector<std::uint64_t> counts(2);
    const auto on_message = [&](const Message& message) {
        EXPECT_TRUE(is_numbered(message.text(), ++counts.at(*message.key())) && message.send_time());
    };
    b->limit = 0;
    ASSERT_TRUE(until([&] {
        b->engine.poll(on_message);
        return done == 2;
    }));
    ASSERT_TRUE(topic.close());
    EXPECT_EQ(senders[0].send("late").status, SendStatus::closed);
    ASSERT_TRUE(until([&] {
        b->engine.poll(on_message);
        return a->has_heard("topic_closed a:md.x 4000");
    }));
    EXPECT_EQ(counts, std::vector<std::uint64_t>(2, kEach));
    EXPECT_EQ(senders[1].handled(), kEach);
    EXPECT_FALSE(senders[1].take_report());
}

TEST_P(Topics, ASenderIsToldOfTheMessageThatItsTopicRejects) {
    topic = *a->engine.publish("md.x", {.keys_max = 1, .keyed_message_max = 8});
    Sender sender = *topic.open_sender();
    EXPECT_EQ(sender.send_keyed(1, "123456789").status, SendStatus::too_large);
    ASSERT_TRUE(sender.send_keyed(1, "a") && sender.send_keyed(2, "b") && sender.send("c"));
    ASSERT_TRUE(until([&] { return topic.status().sent == 2; }));
    EXPECT_EQ(sender.handled(), 1U);
    const std::optional<Sender::Report> report = sender.take_report();
    ASSERT_TRUE(report);
    EXPECT_EQ(std::pair(report->first, report->last), std::pair(2UL, 2UL));
    EXPECT_EQ(report->certainty, Certainty::undelivered);
    EXPECT_EQ(sender.handled(), 3U);
    EXPECT_EQ(a->engine.open_sender(*a->engine.peer("a"))->send_keyed(1, "x").status, SendStatus::too_many_keys);
}

}  // namespace
}  // namespace bowline::tests
