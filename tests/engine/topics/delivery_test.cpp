// What subscribers get.
#include "tests/await.hpp"
#include "tests/engine/topics/nodes.hpp"
#include "tests/engine/topics/peer_report.hpp"
#include "tests/test_clock.hpp"

namespace bowline::tests {
namespace {

INSTANTIATE_TEST_SUITE_P(Ways, Topics,
                         testing::Combine(testing::Values(Config::Mode::inline_, Config::Mode::dedicated),
                                          testing::Values(TopicWay::shared_log, TopicWay::host_stream, TopicWay::udp)),
                         name_of_way);

TEST_P(Topics, MessagesOfEverySizeComeInOrder) {
    ASSERT_TRUE(join({.hold_for = {"b"}, .hold_limit = kTopicPatience}));
    for (const std::size_t size : {0UL, 1UL, 64UL, 1400UL, 1500UL, 20'000UL, topic.message_max()}) {
        ASSERT_TRUE(publish(size < 2000 ? 300 : 3, size));
    }
    EXPECT_EQ(topic.send(std::string(topic.message_max() + 1, 'x')).status, SendStatus::too_large);
    ASSERT_TRUE(catch_up(*b));
    EXPECT_EQ(b->logs["a:md.x"].messages, 1506U);
    EXPECT_EQ(b->logs["a:md.x"].epoch, topic.epoch());
    ASSERT_TRUE(until([&] { return topic.subscribers().at(0).handled == 1506; }));
    EXPECT_EQ(topic.subscribers().at(0).shares_log, shares_logs());
}

TEST_P(Topics, WhatAHandlerSendsToAPeerLeavesWithItsPoll) {
    ASSERT_TRUE(join());
    Peer to_a = *b->engine.peer("a");
    ASSERT_TRUE(to_a.send(numbered(1, 64)).accepted() && until([&] { return a->unicasts == 1; }));
    ASSERT_TRUE(until([&] { return to_a.status().acknowledged == 1; }));
    for (std::uint64_t number = 2; number < 100; ++number) {
        ASSERT_TRUE(send(64));
        bool has_answered = false;
        const auto answer = [&](const Message& /*message*/) {
            has_answered = to_a.send(numbered(number, 64)).accepted();
        };
        ASSERT_TRUE(await_true([&] { return a->engine.poll(*a), b->engine.poll(answer) != 0 && has_answered; }));
        ASSERT_TRUE(await_true([&] { return a->engine.poll(*a) != 0 && a->unicasts == number; })) << number;
        // After a timeout, the next answer would wait for this one's ack.
        ASSERT_TRUE(shares_logs() || until([&] { return to_a.status().acknowledged == number; }));
        for (std::uint64_t idle = 0; idle < number % 4; ++idle) {  // so that both turns and glances deliver
            b->engine.poll(answer);
        }
    }
}

TEST_P(Topics, ATopicThatIsYoungerThanTheSubscriptionIsReadWhole) {
    ASSERT_TRUE(b->engine.subscribe(">"));
    topic = *a->engine.publish("md.x");
    ASSERT_TRUE(publish(100, 64) && catch_up(*b));
    EXPECT_EQ(b->logs["a:md.x"].messages, 100U);
}

TEST_P(Topics, ALateSubscriberBeginsWhereItAsks) {
    topic = *a->engine.publish("md.x", {.history_bytes = kSmallHistory});
    ASSERT_TRUE(publish(5000, 64) && await_offers());
    const std::uint64_t oldest = topic.status().oldest;
    const auto begin = [&](const SubscribeOptions& options) {
        b->logs.clear();
        subscription = *b->engine.subscribe("md.x", options);
        EXPECT_TRUE(catch_up(*b) && subscription.cancel());
        return std::pair(b->logs["a:md.x"].first, b->logs["a:md.x"].missed);
    };
    EXPECT_EQ(begin({}), std::pair(5001UL, 0UL));
    EXPECT_EQ(begin({.from = From::first}), std::pair(oldest, 0UL));
    EXPECT_EQ(begin({.positions = {{"a", "md.x", topic.epoch(), 4990}}}), std::pair(4990UL, 0UL));
    EXPECT_EQ(begin({.positions = {{"a", "md.x", topic.epoch(), 7}}}), std::pair(7UL, oldest - 7));
    EXPECT_EQ(begin({.positions = {{"a", "md.x", topic.epoch() + 1, 4990}}}), std::pair(1UL, oldest - 1));
}

TEST_P(Topics, ASlowSubscriberHurtsOnlyItself) {
    c.emplace(small_window_config_of("c"));
    ASSERT_TRUE(c->engine.subscribe("md.x"));
    ASSERT_TRUE(join({.history_bytes = kSmallHistory, .hold_for = {"b"}, .hold_limit = kTopicPatience}));
    ASSERT_TRUE(until([&] { return c->logs.contains("a:md.x"); }));
    c->limit = 0;
    ASSERT_TRUE(publish(3000, 500) && catch_up(*b));
    EXPECT_EQ(b->logs["a:md.x"].missed, 0U);
    c->limit = 256;
    ASSERT_TRUE(catch_up(*c));
    EXPECT_GT(c->logs["a:md.x"].missed, 2000U);
    ASSERT_TRUE(publish(10, 500) && catch_up(*c));
}

TEST_P(Topics, LatestGivesTheNewestOfEachKeyOnJoiningAndWhenBehind) {
    topic = *a->engine.publish("md.x", {.history_bytes = kSmallHistory, .keys_max = 200});
    std::map<std::uint64_t, std::uint64_t> newest;
    const auto burst = [&](std::uint64_t keys) {
        for (int i = 0; i < 3000; ++i) {
            const std::uint64_t number = topic.status().sent + 1;
            newest[number % keys] = topic.send_keyed(number % keys, numbered(number, 100)).number;
        }
    };
    burst(200);
    burst(7);
    EXPECT_EQ(topic.send_keyed(200, "").status, SendStatus::too_many_keys);
    ASSERT_TRUE(await_offers());
    ASSERT_TRUE(b->engine.subscribe("md.x", {.when_behind = Behind::latest}) && catch_up(*b));
    EXPECT_EQ(b->logs["a:md.x"].newest, newest);
    EXPECT_EQ(b->logs["a:md.x"].messages, 200U);
    burst(100);
    burst(3);
    ASSERT_TRUE(catch_up(*b));
    EXPECT_EQ(b->logs["a:md.x"].newest, newest);
}

TEST_P(Topics, AHoldEndsAtItsLimit) {
    constexpr std::chrono::seconds kLimit{10};
    ASSERT_TRUE(join({.history_bytes = kSmallHistory, .hold_for_all = true, .hold_limit = kLimit}));
    b->limit = 0;
    while (send(500)) {
    }
    EXPECT_EQ(topic.status().oldest, 1U);
    a->engine.poll(*a);
    EXPECT_FALSE(a->has_heard("hold_expired"));
    TestClock::advance(kLimit);
    ASSERT_TRUE(publish(2000, 500));
    ASSERT_TRUE(until([&] { return a->has_heard("hold_expired b:md.x 0"); }));
    EXPECT_FALSE(topic.subscribers().at(0).holds);
    b->limit = 256;
    ASSERT_TRUE(catch_up(*b) && until([&] { return topic.subscribers().at(0).holds; }));
}

TEST_P(Topics, ANodeReadsItsOwnTopicBesideAnothersOfThatName) {
    ASSERT_TRUE(a->engine.subscribe("md.x") && join());
    Publisher other = *b->engine.publish("md.x");
    ASSERT_TRUE(other.send(numbered(1, 8)) && publish(3, 8));
    ASSERT_TRUE(until([&] { return a->logs["b:md.x"].messages == 1 && a->logs["a:md.x"].messages == 3; }));
    ASSERT_TRUE(until([&] { return b->logs["b:md.x"].messages == 1 && b->logs["a:md.x"].messages == 3; }));
}

TEST_P(Topics, ARestartedPublisherHasANewEpoch) {
    ASSERT_TRUE(join() && publish(10, 64) && catch_up(*b));
    const std::uint64_t epoch = topic.epoch();
    a->engine.stop(*a, {});
    EXPECT_EQ(topic.send("late").status, SendStatus::closed);
    a.emplace(config_of("a"));
    topic = *a->engine.publish("md.x");
    ASSERT_TRUE(publish(5, 64) && until([&] { return b->logs["a:md.x"].epoch != epoch; }) && catch_up(*b));
    EXPECT_EQ(b->logs["a:md.x"].messages, 5U);
}

TEST_P(Topics, WhatAStoppingPublisherHasNotSentIsAGap) {
    ASSERT_TRUE(join());
    b->limit = 0;
    ASSERT_TRUE(publish(5000, 500));
    // The publisher sends all that the window allows. The farewell is sent only once, so it must not find a full ring.
    int polls = 0;
    ASSERT_TRUE(until([&] {
        if (std::get<Config::Mode>(GetParam()) == Config::Mode::inline_) {
            return ++polls == 2000;
        }
        const auto stream = first_peer_of(*a).connection.topic_send;
        return stream.una >= stream.limit || (stream.una == stream.nxt && !stream.waits);
    }));
    a->engine.stop(*a, {});
    b->limit = 256;
    EXPECT_TRUE(catch_up(*b));
}

TEST_P(Topics, ARestartedSubscriberGoesOnFromItsPositions) {
    ASSERT_TRUE(join() && publish(10, 64) && catch_up(*b));
    b->engine.stop(*b, {});
    const std::vector<TopicPosition> positions = subscription.positions();
    ASSERT_TRUE(publish(5, 64));
    b.emplace(config_of("b"));
    ASSERT_TRUE(b->engine.subscribe("md.>", {.positions = positions}) && catch_up(*b));
    EXPECT_EQ(b->logs["a:md.x"].first, 11U);
    EXPECT_EQ(b->logs["a:md.x"].messages, 5U);
}

TEST_P(Topics, ANewAssociationLosesNothing) {
    ASSERT_TRUE(join({.history_bytes = kSmallHistory, .hold_for_all = true, .hold_limit = kTopicPatience}));
    for (std::uint64_t round = 1; round <= 4; ++round) {
        ASSERT_TRUE(publish(500, 300));
        ASSERT_TRUE(round == 1 || a->engine.peer("b")->forget());
        ASSERT_TRUE(round == 2 || b->engine.peer("a")->forget());
    }
    ASSERT_TRUE(catch_up(*b));
    EXPECT_EQ(b->logs["a:md.x"].messages, 2000U);
}

TEST_P(Topics, ASubscriberBeyondTheLimitIsRefusedUntilOneLeaves) {
    ASSERT_TRUE(join({.subscribers_max = 1}) && publish(2, 64) && catch_up(*b));
    c.emplace(config_of("c"));
    ASSERT_TRUE(c->engine.subscribe("md.x") && until([&] { return c->has_heard("topic_refused a:md.x"); }));
    ASSERT_TRUE(subscription.cancel() && until([&] { return a->has_heard("subscriber_left b:md.x 2"); }));
    ASSERT_TRUE(publish(1, 64) && catch_up(*c));
    EXPECT_EQ(b->logs["a:md.x"].messages, 2U);
}

TEST_P(Topics, AllTopicsThatANodeMayHaveAreRead) {
    ASSERT_TRUE(b->engine.subscribe("t.*"));
    const std::size_t count = shares_logs() || std::get<TopicWay>(GetParam()) == TopicWay::host_stream ? 300 : 1024;
    for (std::size_t i = 0; i < count; ++i) {
        ASSERT_TRUE(
            a->engine.publish("t." + std::to_string(i), {.history_bytes = kSmallHistory})->send(numbered(1, 8)));
    }
    EXPECT_EQ(a->engine.publish("one.more").has_value(), count < 1024);
    const auto is_read = [](const auto& entry) { return entry.second.messages == 1; };
    EXPECT_TRUE(until([&] { return b->logs.size() == count && std::ranges::all_of(b->logs, is_read); }));
}

TEST_P(Topics, EachWorkerServesItsOwnPeers) {
    a->engine.stop(*a, {});
    Config config = config_of("a");
    config.workers = config.mode == Config::Mode::dedicated ? 2 : 1;
    a.emplace(config);
    c.emplace(config_of("c"));
    ASSERT_TRUE(c->engine.subscribe("md.x") && a->engine.subscribe("back"));
    ASSERT_TRUE(join({.history_bytes = kSmallHistory, .hold_for_all = true, .hold_limit = kTopicPatience}));
    ASSERT_TRUE(until([&] { return topic.subscribers().size() == 2; }));
    ASSERT_TRUE(b->engine.publish("back")->send(numbered(1, 8)) && c->engine.publish("back")->send(numbered(1, 8)));
    ASSERT_TRUE(publish(1000, 300) && catch_up(*b) && catch_up(*c));
    EXPECT_EQ(b->logs["a:md.x"].messages + c->logs["a:md.x"].messages, 2000U);
    EXPECT_TRUE(until([&] { return a->logs["b:back"].messages + a->logs["c:back"].messages == 2; }));
}

TEST_P(Topics, UnicastAndTopicsDoNotStarveEachOther) {
    ASSERT_TRUE(join() && publish(500, 64));
    Peer peer = *a->engine.peer("b");
    b->limit = 1;
    ASSERT_TRUE(until([&] {
        for (int i = 0; i < 2 && peer.status().sent < b->unicasts + 50; ++i) {
            static_cast<void>(peer.send(numbered(peer.status().sent + 1, 16)));
        }
        return b->logs["a:md.x"].messages == 500 && b->unicasts >= 100;
    }));
    EXPECT_EQ(b->engine.peer("a")->status().delivered, b->unicasts);
}

}  // namespace
}  // namespace bowline::tests
