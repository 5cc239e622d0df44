#include "tools/traffic/topic_list_report.hpp"

#include <chrono>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

namespace bowline::tools {
namespace {

std::vector<ListedNode> feed_with(const ListedTopic& topic, std::uint64_t incarnation = 1) {
    return {{.name = "feed", .incarnation = incarnation, .state = ListedNode::State::answered, .topics = {topic}}};
}

TEST(TopicListReport, ARateIsMeasuredByThePublishersClockWithinOneProcessAndEpoch) {
    using std::chrono::milliseconds;
    const auto earlier = feed_with({.name = "md", .epoch = 1, .sent = 100, .age = milliseconds(1000)});
    const auto rate = [&](const std::vector<ListedNode>& nodes) {
        return nlohmann::json::parse(TopicListReport(earlier, nodes).json())["topics"][0]["msgs_per_s"];
    };
    EXPECT_EQ(rate(feed_with({.name = "md", .epoch = 1, .sent = 150, .age = milliseconds(1500)})), 100.0);
    EXPECT_EQ(rate(feed_with({.name = "md", .epoch = 1, .sent = 150, .age = milliseconds(1500)}, 2)), nullptr);
    EXPECT_EQ(rate(feed_with({.name = "md", .epoch = 2, .sent = 150, .age = milliseconds(1500)})), nullptr);
    EXPECT_EQ(rate(feed_with({.name = "md", .epoch = 1, .sent = 150, .age = milliseconds(1000)})), nullptr);
    EXPECT_EQ(rate(feed_with({.name = "md", .epoch = 1, .sent = 99, .age = milliseconds(1500)})), nullptr);
    EXPECT_EQ(rate(feed_with({.name = "new", .epoch = 1, .sent = 150, .age = milliseconds(1500)})), nullptr);
}

TEST(TopicListReport, TheTableNamesTheSlowestSubscriber) {
    const auto nodes = feed_with({.name = "md",
                                  .sent = 10,
                                  .journal = ListedTopic::Journal::full,
                                  .synced = 4,
                                  .subscribers = {{.name = "fast", .handled = 9, .lag = 1, .up = true},
                                                  {.name = "slow", .handled = 2, .lag = 8, .holds = true}}});
    EXPECT_EQ(TopicListReport({}, nodes).text(true),
              "TOPIC  PUBLISHER  SENT  MSGS/S  SUBSCRIBERS  MAX-LAG  SLOWEST  JOURNAL  UNSYNCED\n"
              "md     feed         10       -            2        8  slow     full            6\n"
              "\n"
              "TOPIC  PUBLISHER  SUBSCRIBER  UP   HANDLED  LAG  HOLDS  BLOCKS  REPLAYS  MISSED\n"
              "md     feed       fast        yes        9    1  no     no      no            0\n"
              "md     feed       slow        no         2    8  yes    no      no            0\n");
}

TEST(TopicListReport, EveryNodeWithoutAnAnswerIsNamedWithTheReason) {
    using State = ListedNode::State;
    const std::vector<ListedNode> nodes = {
        {.name = "a", .state = State::too_old},  {.name = "b", .state = State::down},
        {.name = "c", .state = State::answered}, {.name = "d", .state = State::pending},
        {.name = "e", .state = State::invalid},  {.name = "f", .state = State::down}};
    const TopicListReport report({}, nodes);
    const std::vector<std::string> problems = report.problems();
    ASSERT_EQ(problems.size(), 4U);
    EXPECT_TRUE(problems[0].starts_with("cannot reach 'b', 'f': "));
    EXPECT_TRUE(problems[1].starts_with("no complete answer from 'd': "));
    EXPECT_TRUE(problems[2].starts_with("no list from 'a': version 0.3.0 cannot be asked"));
    EXPECT_TRUE(problems[3].starts_with("no list from 'e': the answer was malformed"));
    const nlohmann::json parsed = nlohmann::json::parse(report.json());
    EXPECT_EQ(parsed["complete"], false);
    EXPECT_EQ(parsed["nodes"][0]["state"], "too_old");
}

}  // namespace
}  // namespace bowline::tools
