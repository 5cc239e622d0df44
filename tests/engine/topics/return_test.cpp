#include <cstdint>
#include <filesystem>

#include <gtest/gtest.h>

#include "tests/engine/topics/nodes.hpp"

namespace bowline::tests {
namespace {

class ReplacedPublisher : public Topics {
protected:
    [[nodiscard]] const TopicNode::Log& log() { return b->logs["a:md.x"]; }
    /// Starts `c` under the name "a", and has `b` read from it.
    [[nodiscard]] bool fail_over(Config standby) {
        const std::uint64_t epoch = log().epoch;
        standby.port = ports.at("c");
        standby.peers.pop_back();
        c.emplace(standby);
        standby_topic = *c->engine.publish("md.x", {.history_bytes = kSmallHistory});
        Config failed_over = config_of("b");
        failed_over.peers = {{"a", failed_over.peers.back().address}};
        return b->engine.reload(failed_over) && until([&] { return log().epoch != epoch; });
    }
    [[nodiscard]] bool fail_back() {
        c->engine.stop(*c, {});
        return until([&] { return !b->engine.peer("a")->status().up; }) && b->engine.reload(config_of("b"));
    }

    tools::ScratchFolder disk;
    Publisher standby_topic;
};

INSTANTIATE_TEST_SUITE_P(Ways, ReplacedPublisher,
                         testing::Combine(testing::Values(Config::Mode::inline_), testing::Values(TopicWay::udp)),
                         name_of_way);

TEST_P(ReplacedPublisher, IsReadOnFromWhereItWasLeftWhenItReturns) {
    ASSERT_TRUE(join() && publish(5, 32) && catch_up(*b));
    const std::uint64_t first_epoch = log().epoch;

    ASSERT_TRUE(fail_over(config_of("a")) && publish(3, 32));

    ASSERT_TRUE(fail_back() && catch_up(*b));
    EXPECT_EQ(log().epoch, first_epoch);
    EXPECT_EQ(log().first, 6U);
    EXPECT_EQ(log().messages, 3U);
}

TEST_P(ReplacedPublisher, WithAJournalRollsItsSubscribersBackWhenItReturns) {
    Config config = config_of("a");
    config.journal = disk.path() + "/original";
    config.journal_segment_bytes = 256U << 10U;
    a->engine.stop(*a, {});
    a.emplace(config);
    ASSERT_TRUE(join({.history_bytes = kSmallHistory}) && publish(5, 32) && catch_up(*b));
    ASSERT_TRUE(until([&] { return topic.status().synced == 5; }));
    const std::uint64_t first_epoch = log().epoch;

    config.journal = disk.path() + "/copy";
    std::filesystem::copy(disk.path() + "/original", config.journal, std::filesystem::copy_options::recursive);
    ASSERT_TRUE(fail_over(config));
    ASSERT_TRUE(standby_topic.send(numbered(6, 64)).accepted());
    ASSERT_TRUE(until([&] { return log().next == 7; }) && publish(3, 32));
    EXPECT_FALSE(b->has_heard("topic_rewound"));

    ASSERT_TRUE(fail_back() && catch_up(*b));
    EXPECT_TRUE(b->has_heard("topic_rewound a:md.x 12"));  // 6 to 6
    EXPECT_EQ(log().epoch, first_epoch);
    EXPECT_EQ(log().first, 6U);
    EXPECT_EQ(log().messages, 3U);
}

}  // namespace
}  // namespace bowline::tests
