#include "tools/operate/topic_tables.hpp"

#include <gtest/gtest.h>

#include "engine/observe/report_json.hpp"
#include "engine/observe/topics_report.hpp"
#include "tools/operate/ctl_text.hpp"

namespace bowline::tools {
namespace {

using Json = nlohmann::ordered_json;

engine::TopicsReport busy_topics() {
    return {.node = "a",
            .published = {{.name = R"(md.{"\})",
                           .epoch = 0xFEDC'BA98'7654'3210,
                           .oldest = 11,
                           .sent = 900,
                           .history_bytes = 65'536,
                           .keys = 3,
                           .back_pressured = 7,
                           .subscribers = {{.peer = "b", .handled = 900, .up = true, .shares_log = true},
                                           {.peer = "c", .handled = 12, .lag = 888, .holds = true, .blocks = true}}}},
            .patterns = {"fx.*", "news.>"},
            .feeds = {{.name = "fx.eur", .publisher = "b", .state = "open", .epoch = 0xB, .handled = 50, .missed = 4},
                      {.name = "fx.eur", .publisher = "c", .state = "opening", .epoch = 0xB}}};
}

TEST(TopicTables, ShowBothSides) {
    EXPECT_EQ(answer_text("topics", Json::parse(engine::topics_answer(busy_topics()).dump())),
              R"(TOPIC    EPOCH             OLDEST  SENT  HISTORY-BYTES  KEYS  REFUSED  SUBSCRIBERS
md.{"\}  fedcba9876543210      11   900          65536     3        7            2

TOPIC    SUBSCRIBER  UP   HANDLED  LAG  HOLDS  BLOCKS  SHARED
md.{"\}  b           yes      900    0  no     no      yes
md.{"\}  c           no        12  888  yes    yes     no

subscribed to fx.* news.>

TOPIC   PUBLISHER  STATE    EPOCH             HANDLED  MISSED  SHARED
fx.eur  b          open     000000000000000b       50       4  no
fx.eur  c          opening  000000000000000b        0       0  no
)");
}

TEST(TopicTables, AreAbsentWithoutTopics) {
    for (const Json& none : {engine::topics_answer({}), Json::object()}) {
        EXPECT_EQ(topics_text(none), "this node has no topics and no subscriptions\n");
        EXPECT_EQ(topic_rates(none, none, 1), Json::object());
        EXPECT_EQ(topic_rates_text(topic_rates(none, none, 1)), "");
    }
}

TEST(TopicTables, SurviveAnAnswerOfAnotherShape) {
    const Json odd = Json::parse(R"({"published":[7,{"name":"x\n","sent":"many","subscribers":{}}],"feeds":null})");
    EXPECT_EQ(topic_rates_text(topic_rates(odd, odd, 1)), R"(
TOPIC  SENT/S  REFUSED/S  SUBSCRIBERS
-           0          0            0
x\n         0          0            0
)");
}

TEST(TopicRates, AreBetweenTwoAnswersAboutTheSameLog) {
    engine::TopicsReport later = busy_topics();
    later.published[0].sent += 100;
    later.published[0].back_pressured += 5;
    later.published[0].subscribers.pop_back();
    later.feeds[0].handled += 30;
    later.feeds[0].missed += 10;
    later.feeds[1].state = "open";
    later.feeds[1].handled = 1'000'000;  // where it has joined
    EXPECT_EQ(topic_rates_text(topic_rates(engine::topics_answer(busy_topics()), engine::topics_answer(later), 0.5)),
              R"(
TOPIC    SENT/S  REFUSED/S  SUBSCRIBERS
md.{"\}     200         10            1

TOPIC    SUBSCRIBER  UP   HANDLED  LAG  HOLDS  BLOCKS  SHARED
md.{"\}  b           yes      900    0  no     no      yes

TOPIC   PUBLISHER  STATE  HANDLED/S  MISSED/S  MISSED  SHARED
fx.eur  b          open          60        20      14  no
fx.eur  c          open           0         0       0  no
)");
}

TEST(TopicRates, StartOverWithANewEpoch) {
    engine::TopicsReport later = busy_topics();
    ++later.published[0].epoch;
    later.published[0].sent += 100;
    const Json rates = topic_rates(engine::topics_answer(busy_topics()), engine::topics_answer(later), 1);
    EXPECT_EQ(rates["published"][0]["sent_per_s"], 0.0);
    EXPECT_EQ(rates["published"][0]["sent"], 1000);
}

}  // namespace
}  // namespace bowline::tools
