// Permissions between running engines. Only the node that enforces a rule has it.
#include <algorithm>
#include <cstdint>
#include <fstream>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "bowline/bowline.hpp"
#include "tests/engine/topics/nodes.hpp"

namespace bowline::tests {
namespace {

class TopicPermissions : public Topics {
protected:
    void permit(TopicNode& node, const std::string& name, const std::string& rule) {
        Config config = config_of(name);
        ASSERT_TRUE(config.set("permission", rule));
        ASSERT_TRUE(config.set("permission", "> publish=* subscribe=*"));
        const Result<std::vector<ConfigChange>> changes = node.engine.reload(config);
        ASSERT_TRUE(changes) << changes.error().message;
    }
    /// Whatever `a` has sent to the node's topics so far has arrived.
    [[nodiscard]] bool await_stream(TopicNode& node, const std::string& marker) {
        return node.engine.subscribe(marker) && a->engine.publish(marker) &&
               until([&] { return node.logs.contains("a:" + marker); });
    }
    [[nodiscard]] bool b_shares_log() const {
        return std::ranges::any_of(topic.subscribers(), [](const SubscriberStatus& status) {
            return status.peer.name() == "b" && status.shares_log;
        });
    }
};

/// The files behind this process's mappings of shared memory that have the size of a topic log of kSmallHistory.
std::multiset<std::string> mapped_logs(const char* access) {
    std::multiset<std::string> files;
    std::ifstream maps("/proc/self/maps");
    for (std::string line; std::getline(maps, line);) {
        std::istringstream fields(line);
        std::uint64_t begin = 0;
        std::uint64_t end = 0;
        char dash = 0;
        std::string rights;
        std::string inode;
        fields >> std::hex >> begin >> dash >> end >> rights >> inode >> inode >> inode;
        if (rights == access && line.find("bowline-host") != std::string::npos && end - begin == kSmallHistory + 8192) {
            files.insert(inode);
        }
    }
    return files;
}

constexpr std::uint32_t kNoKeys = 0;

// Guards R29.
TEST_P(TopicPermissions, ANodeWithoutPermissionGetsNeitherNameNorMessagesNorMemory) {
    permit(*a, "a", "md.x publish=a subscribe=b");
    c.emplace(config_of("c"));
    ASSERT_TRUE(c->engine.subscribe(">"));
    ASSERT_TRUE(join({.history_bytes = kSmallHistory, .keys_max = kNoKeys}) && publish(20, 100) && catch_up(*b));
    ASSERT_TRUE(await_stream(*c, "met"));
    EXPECT_EQ(b_shares_log(), shares_logs());
    EXPECT_EQ(mapped_logs("r--s").size(), shares_logs() ? 1U : 0U);
    EXPECT_EQ(c->logs.size(), 1U);
    EXPECT_EQ(c->news, std::vector<std::string>());

    ASSERT_TRUE(c->engine.subscribe("md.x"));
    ASSERT_TRUE(until(
        [&] { return c->has_heard("subscription_denied a:md.x 0") && a->has_heard("subscriber_denied c:md.x"); }));
    EXPECT_EQ(c->logs.size(), 1U);
}

// Guards R29.
TEST_P(TopicPermissions, AReloadCutsOffOneReaderAndTheOtherMissesNothing) {
    c.emplace(config_of("c"));
    ASSERT_TRUE(c->engine.subscribe("md.x"));
    ASSERT_TRUE(join({.history_bytes = kSmallHistory, .keys_max = kNoKeys}) && publish(20, 100));
    ASSERT_TRUE(catch_up(*b) && catch_up(*c));
    const std::multiset<std::string> lent = mapped_logs("r--s");
    EXPECT_EQ(lent.size(), shares_logs() ? 2U : 0U);

    permit(*a, "a", "md.x publish=a subscribe=b");
    for (const std::string& written : mapped_logs("rw-s")) {
        EXPECT_FALSE(lent.contains(written)) << "the topic continues in memory that c has";
    }
    ASSERT_TRUE(publish(20, 100) && catch_up(*b));
    ASSERT_TRUE(
        until([&] { return c->has_heard("subscription_denied a:md.x 21") && b_shares_log() == shares_logs(); }));
    EXPECT_TRUE(a->has_heard("subscriber_denied c:md.x") && a->has_heard("subscriber_left c:md.x"));
    EXPECT_EQ(c->logs["a:md.x"].messages, 20U);
    EXPECT_TRUE(until([&] {  // another thread unmaps the old memory
        const std::multiset<std::string> mapped = mapped_logs("r--s");
        return shares_logs() ? mapped.size() == 1 && !lent.contains(*mapped.begin()) : mapped.empty();
    }));

    permit(*a, "a", "md.x publish=a subscribe=b,c");
    ASSERT_TRUE(publish(20, 100) && catch_up(*b) && catch_up(*c));
    EXPECT_EQ(b->logs["a:md.x"].messages, 60U);
    EXPECT_EQ(c->logs["a:md.x"].messages, 60U);
}

// Guards R29.
TEST_P(TopicPermissions, ASubscriberBelievesOnlyPermittedPublishers) {
    permit(*b, "b", "md.x publish=c subscribe=b");
    EXPECT_EQ(b->engine.publish("md.x").error().kind, Error::Kind::configuration);
    topic = *a->engine.publish("md.x");
    ASSERT_TRUE(b->engine.subscribe(">", {.from = From::first}) && publish(3, 100));
    ASSERT_TRUE(
        until([&] { return b->has_heard("publisher_denied a:md.x 0") && a->has_heard("publication_denied b:md.x"); }));
    EXPECT_TRUE(b->logs.empty());

    permit(*b, "b", "md.x publish=a subscribe=b");
    ASSERT_TRUE(catch_up(*b));
    permit(*b, "b", "md.x publish= subscribe=b");
    ASSERT_TRUE(publish(3, 100) && await_stream(*b, "met"));
    EXPECT_TRUE(b->has_heard("publisher_denied a:md.x 4"));
    EXPECT_EQ(b->logs["a:md.x"].messages, 3U);
}

TEST_P(TopicPermissions, ABadReloadKeepsTheRules) {
    permit(*a, "a", "md.x publish=b subscribe=b");
    Config config = config_of("a");
    config.permissions = {{"md..x", {"*"}, {"*"}}};
    EXPECT_FALSE(a->engine.reload(config));
    EXPECT_FALSE(a->engine.publish("md.x"));
}

INSTANTIATE_TEST_SUITE_P(Ways, TopicPermissions,
                         testing::Combine(testing::Values(Config::Mode::inline_, Config::Mode::dedicated),
                                          testing::Values(TopicWay::shared_log, TopicWay::udp)),
                         name_of_way);

}  // namespace
}  // namespace bowline::tests
