// Lists of topics, between running engines.
#include <algorithm>
#include <cstdint>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "bowline/topic_list.hpp"
#include "nodes.hpp"

namespace bowline::tests {
namespace {

/// The node `c` lists.
class ListedTopics : public Topics {
protected:
    /// Returns what `a` has answered.
    ListedNode list(std::string_view pattern = ">") {
        EXPECT_TRUE(request_topic_list(c->engine, pattern));
        EXPECT_TRUE(until([&] { return is_up("a") && is_up("b") && is_topic_list_complete(c->engine); }));
        return topic_list(c->engine)->at(0);
    }
    [[nodiscard]] bool is_up(std::string_view name) const { return c->engine.peer(name)->status().up; }
};

INSTANTIATE_TEST_SUITE_P(Ways, ListedTopics,
                         testing::Values(std::tuple(Config::Mode::inline_, TopicWay::shared_log),
                                         std::tuple(Config::Mode::inline_, TopicWay::udp),
                                         std::tuple(Config::Mode::dedicated, TopicWay::host_stream)),
                         name_of_way);

TEST_P(ListedTopics, TheListShowsWhoBlocksAndTheListerIsNoSubscriber) {
    ASSERT_TRUE(join({.history_bytes = kSmallHistory, .hold_for_all = true, .hold_limit = std::chrono::hours(1)}));
    ASSERT_TRUE(publish(3, 100));
    ASSERT_TRUE(until([&] { return topic.subscribers().at(0).handled == 3; }));
    c.emplace(config_of("c"));
    const ListedTopic before = list().topics.at(0);
    b->limit = 0;
    while (send(1000)) {
    }
    ASSERT_TRUE(request_topic_list(c->engine, "md.*"));
    ASSERT_TRUE(until([&] { return topic_list(c->engine)->at(0).state == ListedNode::State::answered; }));

    const ListedTopic listed = topic_list(c->engine)->at(0).topics.at(0);
    EXPECT_EQ(before.sent, 3U);
    EXPECT_GT(listed.age, before.age);
    EXPECT_EQ(std::tuple(listed.name, listed.epoch, listed.sent, listed.journal),
              std::tuple("md.x", topic.epoch(), topic.status().sent, ListedTopic::Journal::none));
    ASSERT_EQ(listed.subscribers.size(), 1U);
    const ListedSubscriber& it = listed.subscribers[0];
    EXPECT_EQ(std::tuple(it.name, it.handled, it.lag), std::tuple("b", 3U, listed.sent - 3));
    EXPECT_TRUE(it.up && it.holds && it.blocks && !it.replays);

    b->limit = 256;
    EXPECT_TRUE(publish(200, 1000)) << "more than the history, which c does not read";
    EXPECT_FALSE(a->has_heard("subscriber_joined c"));
    EXPECT_TRUE(c->logs.empty());
}

TEST_P(ListedTopics, AThousandTopicsAreListedWithAllTheirSubscribers) {
    ASSERT_TRUE(a->engine.subscribe("t.>") && b->engine.subscribe("t.>"));
    for (int i = 1999; i >= 1000; --i) {
        ASSERT_TRUE(a->engine.publish("t." + std::to_string(i), {.history_bytes = kSmallHistory, .keys_max = 0}));
    }
    ASSERT_TRUE(until([&] { return a->logs.size() == 1000 && b->logs.size() == 1000; }));
    c.emplace(config_of("c"));
    const ListedNode node = list();
    ASSERT_EQ(node.topics.size(), 1000U);
    for (std::size_t i = 0; i < node.topics.size(); ++i) {
        ASSERT_EQ(node.topics[i].name, "t." + std::to_string(1000 + i));
        ASSERT_EQ(node.topics[i].subscribers.size(), 2U);
        ASSERT_EQ(node.topics[i].subscribers[0].name + node.topics[i].subscribers[1].name, "ab");
    }
    EXPECT_EQ(list("*.1500").topics.size(), 1U);
}

TEST_P(ListedTopics, ANodeWithoutTopicsCountsAsAnsweredUntilItHasSome) {
    c.emplace(config_of("c"));
    ASSERT_TRUE(c->engine.publish("own", {.history_bytes = kSmallHistory}));
    const ListedNode without = list();
    EXPECT_EQ(without.state, ListedNode::State::answered);
    EXPECT_TRUE(without.topics.empty());
    EXPECT_EQ(topic_list(c->engine)->at(2).topics.at(0).name, "own");

    ASSERT_TRUE(a->engine.publish("late", {.history_bytes = kSmallHistory}));
    EXPECT_TRUE(until([&] { return topic_list(c->engine)->at(0).topics.size() == 1; }));
}

TEST_P(ListedTopics, APeerThatIsNotUpIsNamedAndAskedWhenItComes) {
    ASSERT_TRUE(a->engine.peer("c") && request_topic_list(a->engine));
    ASSERT_TRUE(until([&] { return a->engine.peer("b")->status().up && is_topic_list_complete(a->engine); }));
    EXPECT_EQ(topic_list(a->engine)->at(2).name, "c");
    EXPECT_EQ(topic_list(a->engine)->at(2).state, ListedNode::State::down);

    Config config = config_of("c");
    config.journal = folder.path() + "/journal";
    c.emplace(config);
    topic = *c->engine.publish("orders", {.history_bytes = kSmallHistory});
    ASSERT_TRUE(until([&] { return topic_list(a->engine)->at(2).topics.size() == 1; }));

    ASSERT_TRUE(publish(5, 100) && until([&] { return topic.status().synced == 5; }));
    ASSERT_TRUE(request_topic_list(a->engine));
    EXPECT_EQ(topic_list(a->engine)->at(2).state, ListedNode::State::pending);
    ASSERT_TRUE(until([&] { return is_topic_list_complete(a->engine); }));
    const ListedTopic listed = topic_list(a->engine)->at(2).topics.at(0);
    EXPECT_EQ(listed.journal, ListedTopic::Journal::writing);
    EXPECT_EQ(listed.synced, 5U);
    EXPECT_GT(listed.journal_bytes, 500U);
}

TEST_P(ListedTopics, MisuseIsAnError) {
    EXPECT_FALSE(is_topic_list_complete(a->engine));
    EXPECT_NE(topic_list(a->engine).error().message.find("call request_topic_list() first"), std::string::npos);
    EXPECT_NE(request_topic_list(a->engine, "a..b").error().message.find("empty part"), std::string::npos);
    ASSERT_TRUE(request_topic_list(a->engine));
    std::thread([&] { EXPECT_FALSE(request_topic_list(a->engine) || topic_list(a->engine)); }).join();
    a->engine.stop([](const Message& /*message*/) {}, {});
    EXPECT_FALSE(request_topic_list(a->engine) || topic_list(a->engine) || is_topic_list_complete(a->engine));
}

}  // namespace
}  // namespace bowline::tests
