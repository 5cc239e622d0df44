// Subscribing by message key, conflation by lag, timestamps and restored values, in running engines.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <numeric>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/engine/topics/nodes.hpp"

namespace bowline::tests {
namespace {

using KeyList = std::vector<std::uint64_t>;

/// Message n has the key n % keys.
void send_by_turns(Publisher topic, std::uint64_t count, std::uint64_t keys, std::size_t size = 40) {
    for (std::uint64_t number = topic.status().sent + 1; count-- != 0; ++number) {
        ASSERT_TRUE(topic.send_keyed(number % keys, numbered(number, size)));
    }
}

KeyList numbers_taken(const TopicNode& node, bool initial = false) {
    KeyList numbers;
    for (const TopicNode::Taken& it : node.taken) {
        if (it.is_initial == initial) {
            numbers.push_back(it.number);
        }
    }
    return numbers;
}

bool has_reached_end(const Subscription& subscription, const Publisher& topic) {
    const std::vector<TopicPosition> positions = subscription.positions();
    return !positions.empty() && positions.front().next == topic.status().sent + 1;
}

// Guards R30.
TEST_P(Topics, ASubscriberGetsItsKeysAndTheMessagesWithoutOne) {
    b->selects = true;
    ASSERT_TRUE(join({.keyed_message_max = 4000}, {.keys = KeyList{0, 7}}));
    send_by_turns(topic, 1000, 500);
    ASSERT_TRUE(send(40));
    send_by_turns(topic, 10, 500, 4000);
    ASSERT_TRUE(
        until([&] { return has_reached_end(subscription, topic) && topic.subscribers().at(0).handled == 1011; }));
    EXPECT_EQ(numbers_taken(*b), (KeyList{7, 500, 507, 1000, 1001, 1007}));
    EXPECT_EQ(b->logs["a:md.x"].missed, 0U);
    EXPECT_EQ(subscription.status().filtered, 1005U);
    const std::vector<Counter> counters = a->engine.counters();
    EXPECT_LT(std::ranges::find(counters, "topic_tx_bytes", &Counter::name)->value, 20'000U);
}

// Guards R18. With so many keys, the last messages wait before they enter their slots.
TEST_P(Topics, AnOverrunSubscriberGetsTheNewestOfManyKeys) {
    constexpr std::uint64_t kKeys = 9000;
    ASSERT_TRUE(join({.history_bytes = kSmallHistory, .keys_max = 2 * kKeys, .keyed_message_max = 40},
                     {.when_behind = Behind::latest}));
    send_by_turns(topic, 3 * kKeys + 7, kKeys);
    ASSERT_TRUE(catch_up(*b));
    const TopicNode::Log& log = b->logs["a:md.x"];
    EXPECT_EQ(log.newest.size(), kKeys);
    EXPECT_TRUE(
        std::ranges::all_of(log.newest, [&](const auto& it) { return it.second + kKeys > topic.status().sent; }));
}

// Guards R30.
TEST_P(Topics, AnAddedKeyBeginsWithItsLatestValue) {
    b->selects = true;
    topic = *a->engine.publish("md.x", {.timestamps = true});
    send_by_turns(topic, 1000, 600, 300);
    ASSERT_TRUE(await_offers());
    KeyList many(500);
    std::iota(many.begin(), many.end(), 100);
    subscription = *b->engine.subscribe("md.*", {.keys = many, .initial_values = true});
    ASSERT_TRUE(until([&] { return b->taken.size() == 500; }));
    EXPECT_TRUE(std::ranges::all_of(b->taken, [](const TopicNode::Taken& it) {
        return it.is_initial && it.sent_at && it.number == *it.key + (*it.key <= 400 ? 600 : 0);
    }));
    b->taken.clear();
    ASSERT_TRUE(subscription.remove_keys(many));
    EXPECT_EQ(*subscription.add_keys({3, 3, 9999}), 1U);
    ASSERT_TRUE(until([&] { return b->has_heard("topic_keys_added a:md.x 1002") && !b->taken.empty(); }));
    send_by_turns(topic, 600, 600);
    ASSERT_TRUE(until([&] { return has_reached_end(subscription, topic); }));
    EXPECT_EQ(numbers_taken(*b, true), KeyList{603});
    EXPECT_EQ(numbers_taken(*b), KeyList{1203});
    EXPECT_EQ(subscription.status().keys, 2U);
}

// Guards R17, R30.
TEST_P(Topics, AHolderThatWantsNothingDoesNotBlockThePublisher) {
    b->selects = true;
    ASSERT_TRUE(
        join({.history_bytes = kSmallHistory, .hold_for = {"b"}, .hold_limit = kTopicPatience}, {.keys = KeyList{}}));
    ASSERT_TRUE(until([&] {
        while (topic.status().sent < 1000 && topic.send_keyed(1, numbered(topic.status().sent + 1, 500))) {
        }
        return topic.status().sent == 1000 && has_reached_end(subscription, topic);
    }));
    EXPECT_TRUE(b->taken.empty());
    EXPECT_EQ(b->logs["a:md.x"].missed, 0U);
}

// Guards R31.
TEST_P(Topics, AConflatingSubscriberEndsWithTheNewestOfEachKeyAndNoGap) {
    b.reset();
    b.emplace(small_window_config_of("b"));
    b->selects = true;
    ASSERT_TRUE(join({.history_bytes = kSmallHistory}, {.conflate_after = std::chrono::nanoseconds(1)}));
    b->limit = 1;
    send_by_turns(topic, 20'000, 50);
    ASSERT_TRUE(until([&] { return has_reached_end(subscription, topic); }));
    for (std::uint64_t number = 19'951; number <= 20'000; ++number) {
        EXPECT_EQ(b->logs["a:md.x"].newest[number % 50], number);
    }
    EXPECT_EQ(b->logs["a:md.x"].missed, 0U);
    EXPECT_LT(b->taken.size(), 10'000U);
    EXPECT_EQ(subscription.status().conflated, 20'000 - b->taken.size());
}

TEST_P(Topics, AMessageHasItsSendTimeOnlyIfItsTopicAsks) {
    b->selects = true;
    ASSERT_TRUE(join({.history_bytes = kSmallHistory, .keyed_message_max = 100, .timestamps = true}));
    EXPECT_EQ(topic.message_max(), 1000U);
    const auto before = std::chrono::system_clock::now();
    ASSERT_TRUE(send(64) && send(1000));
    send_by_turns(topic, 1, 5, 100);
    std::optional<TopicClaim> claim = topic.try_claim(41);
    ASSERT_TRUE(claim);
    std::ranges::copy(std::as_bytes(std::span<const char>(numbered(4, 41))), claim->bytes().begin());
    ASSERT_TRUE(claim->commit());
    const auto after = std::chrono::system_clock::now();
    EXPECT_EQ(topic.send_keyed(1, numbered(5, 101)).status, SendStatus::too_large);
    ASSERT_TRUE(catch_up(*b));
    EXPECT_TRUE(std::ranges::all_of(
        b->taken, [&](const TopicNode::Taken& it) { return before <= it.sent_at && it.sent_at <= after; }));
    ASSERT_TRUE(a->engine.publish("md.y")->send(numbered(1, 64)) && until([&] { return b->taken.size() == 5; }));
    EXPECT_FALSE(b->taken.back().sent_at);
}

// The first message after a poll is built in a draft, if it is short, and the second in the log.
TEST_P(Topics, KeysTimesAndClaimsOfAnyShortSizeAreKeptInADraftAndInTheLog) {
    b->selects = true;
    ASSERT_TRUE(join({.timestamps = true}));
    const auto before = std::chrono::system_clock::now();
    std::uint64_t number = 0;
    for (std::size_t size = 10; size <= 260; ++size) {
        for (const bool claims : {size % 2 == 0, size % 2 != 0}) {
            const std::string text = numbered(++number, size);
            if (std::optional<TopicClaim> claim = claims ? topic.try_claim_keyed(number, size) : std::nullopt) {
                std::ranges::copy(std::as_bytes(std::span(text)), claim->bytes().begin());
                ASSERT_EQ(claim->commit().number, number);
            } else {
                ASSERT_EQ(topic.send_keyed(number, text).number, number);
            }
        }
        ASSERT_TRUE(until([&] { return b->taken.size() == number; }));
    }
    for (const TopicNode::Taken& taken : b->taken) {
        EXPECT_EQ(taken.key, taken.number);
        EXPECT_GE(taken.sent_at, before);
    }
    c.emplace(config_of("c")).selects = true;
    ASSERT_TRUE(
        c->engine.subscribe("md.x", {.keys = std::vector<std::uint64_t>{1, 2, number}, .initial_values = true}));
    EXPECT_TRUE(until([&] { return c->taken.size() == 3; }));
}

// Guards R30, R31.
TEST_P(Topics, AJournalRestoresLatestValuesAndReplaysByKey) {
    const auto restart = [&] {
        a.reset();
        Config config = config_of("a");
        config.journal = folder.path() + "/journal";
        a.emplace(config);
    };
    restart();
    topic = *a->engine.publish("md.x", {.history_bytes = kSmallHistory, .timestamps = true});
    send_by_turns(topic, 300, 100);
    restart();
    const Result<Publisher> too_small = a->engine.publish("md.x", {.keys_max = 99, .restore_latest = true});
    EXPECT_NE(too_small.error().message.find("raise keys_max (--keys-max), to 2097152 at most"), std::string::npos)
        << too_small.error().message;
    topic = *a->engine.publish("md.x", {.history_bytes = kSmallHistory, .restore_latest = true});
    ASSERT_TRUE(await_offers());
    b->selects = true;
    subscription = *b->engine.subscribe("md.x", {.when_behind = Behind::latest, .keys = KeyList{5, 60}});
    ASSERT_TRUE(until([&] { return has_reached_end(subscription, topic); }) && subscription.cancel());
    subscription = *b->engine.subscribe("md.x", {.from = From::first, .keys = KeyList{5}});
    ASSERT_TRUE(until([&] { return has_reached_end(subscription, topic); }));
    EXPECT_EQ(numbers_taken(*b), (KeyList{205, 260, 5, 105, 205}));
    EXPECT_TRUE(std::ranges::all_of(b->taken, [](const TopicNode::Taken& it) { return it.sent_at.has_value(); }));
    EXPECT_EQ(b->logs["a:md.x"].missed, 0U);
}

TEST_P(Topics, WrongUsesOfKeysSayWhatToDo) {
    const auto says = [](const auto& result, const std::string& advice) {
        return !result && result.error().message.find(advice) != std::string::npos;
    };
    EXPECT_TRUE(says(a->engine.publish("x", {.keys_max = 2'097'153}), "at most 2097152"));
    EXPECT_TRUE(says(a->engine.publish("x", {.restore_latest = true}), "set the key 'journal'"));
    EXPECT_TRUE(says(b->engine.subscribe("x", {.initial_values = true}), "needs keys"));
    EXPECT_TRUE(says(b->engine.subscribe("plain")->add_keys({1}), "give it a list of keys"));
    EXPECT_TRUE(says(b->engine.subscribe("*", {.keys = KeyList{1}}), "'plain'"));
    subscription = *b->engine.subscribe("md.*", {.keys = KeyList{1}});
    EXPECT_TRUE(says(b->engine.subscribe("md.x"), "cannot share a topic"));
    ASSERT_TRUE(subscription.cancel());
    EXPECT_TRUE(says(subscription.add_keys({1}), "cancelled"));
    EXPECT_TRUE(b->engine.subscribe("md.x"));
}

TEST(SymbolKey, IsTheNumberOrTheHash) {
    EXPECT_EQ(symbol_key("700"), 700U);
    EXPECT_EQ(symbol_key("0"), 0U);
    EXPECT_EQ(symbol_key("a"), 0xAF63DC4C8601EC8CU);
    EXPECT_NE(symbol_key("0700"), 700U);
    EXPECT_EQ(symbol_key(""), 0xCBF29CE484222325U);
}

}  // namespace
}  // namespace bowline::tests
