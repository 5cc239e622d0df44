#include "tools/operate/topic_tables.hpp"

#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "engine/observe/report_json.hpp"
#include "engine/observe/topics_report.hpp"
#include "tools/operate/ctl_text.hpp"

namespace bowline::tools {
namespace {

using Json = nlohmann::ordered_json;

engine::TopicsReport busy_topics() {
    topics::Figures figures{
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
    return {std::move(figures), "a"};
}

TEST(TopicTables, ShowBothSides) {
    EXPECT_EQ(answer_text("topics", Json::parse(engine::topics_answer(busy_topics()).dump())),
              R"(TOPIC    EPOCH             OLDEST  SENT  HISTORY-BYTES  KEYS  REFUSED  SUBSCRIBERS
md.{"\}  fedcba9876543210      11   900          65536     3        7            2

TOPIC    SUBSCRIBER  UP   HANDLED  LAG  HOLDS  BLOCKS  SHARED  MISSED
md.{"\}  b           yes      900    0  no     no      yes          0
md.{"\}  c           no        12  888  yes    yes     no           0

subscribed to fx.* news.>

TOPIC   PUBLISHER  STATE    EPOCH             HANDLED  MISSED  SHARED
fx.eur  b          open     000000000000000b       50       4  no
fx.eur  c          opening  000000000000000b        0       0  no
)");
}

engine::TopicsReport journaled_topics() {
    engine::TopicsReport report;
    report.published = {
        {.name = "x", .subscribers = {{.peer = "b", .replays = true}, {.peer = "c"}, {.peer = "d", .replays = true}}}};
    report.journals = {{.name = "x",
                        .state = "writing",
                        .error = "",
                        .bytes = 4096,
                        .oldest = 3,
                        .written = 9,
                        .synced = 7,
                        .unsynced = 5,
                        .sync_lag_ns = 2'500'000,
                        .last_sync_ns = 1'500'000},
                       {.name = "y", .state = "full", .error = "no room\n", .skipped = 8, .read_errors = 2}};
    return report;
}

std::string from_title(const std::string& text, const char* title) { return text.substr(text.find(title)); }

TEST(TopicTables, ShowJournalsWhoReplaysAndWhatIsWrong) {
    EXPECT_EQ(from_title(topics_text(engine::topics_answer(journaled_topics())), "JOURNAL"),
              R"(JOURNAL  STATE    BYTES  OLDEST  WRITTEN  SYNCED  UNSYNCED  LAG    LAST-SYNC  REPLAYING
x        writing   4096       3        9       7         5  2.5ms  1.5ms      b,d
y        full         0       1        0       0         0  -      -          -
y: no room\n
y: messages left out for lack of room: 8
y: times that a replay has met damage or an error: 2
)");
}

TEST(TopicRates, CoverTheJournal) {
    engine::TopicsReport later = journaled_topics();
    later.journals.pop_back();
    later.journals[0].written_bytes = 400;
    later.journals[0].syncs = 3;
    const Json rates = topic_rates(engine::topics_answer(journaled_topics()), engine::topics_answer(later), 0.5);
    EXPECT_EQ(from_title(topic_rates_text(rates), "JOURNAL"),
              R"(JOURNAL  STATE    BYTES  OLDEST  SYNCED  UNSYNCED  LAG    BYTES/S  SYNCS/S  REPLAYING
x        writing   4096       3       7         5  2.5ms      800        6  b,d
)");
}

engine::TopicsReport multicast_topics() {
    engine::TopicsReport report;
    report.node = "a";
    report.published = {{.name = "x",
                         .subscribers = {{.peer = "a"},
                                         {.peer = "b", .way = "multicast", .repairs = 12},
                                         {.peer = "c", .way = "unheard"},
                                         {.peer = "d", .way = "catching_up"},
                                         {.peer = "e"},
                                         {.peer = "f", .shares_log = true}},
                         .group = "ff15::9"}};
    report.feeds = {{.name = "y", .publisher = "b", .state = "open", .way = "multicast", .group = "ff15::7"}};
    report.multicast = {.used = true,
                        .lines = {{"A", "ff15::/120", 90, 20, 10, false}, {"B", "ff15::100/120", 100, 80, 0, true}},
                        .repairs_sent = 12,
                        .repairs_received = 3,
                        .repairs_put_off = 1};
    return report;
}

TEST(TopicTables, SayWhoGetsMulticastOrWhyNot) {
    engine::TopicsReport report = multicast_topics();
    EXPECT_EQ(from_title(topics_text(engine::topics_answer(report)), "TOPIC  GROUP"),
              R"(TOPIC  GROUP    FROM  TO  REPAIRS  WAY
x      ff15::9  a     a         0  within the node
x      ff15::9  a     b        12  multicast
x      ff15::9  a     c         0  unicast: the group is not heard
x      ff15::9  a     d         0  unicast: catching up
x      ff15::9  a     e         0  unicast: the peer has no multicast, or another mtu
x      ff15::9  a     f         0  shared memory
y      ff15::7  b     a         -  multicast

LINE  GROUPS         RECEIVED  FIRST  LOST  AHEAD
A     ff15::/120           90     20    10  no
B     ff15::100/120       100     80     0  yes
repairs: 12 sent, 3 received; put off for the budget: 1
)");
    report.multicast->used = false;
    EXPECT_TRUE(topics_text(engine::topics_answer(report)).ends_with("no\n\nwith keys, topics stay unicast\n"));
}

TEST(TopicRates, CoverLinesAndRepairs) {
    engine::TopicsReport later = multicast_topics();
    later.multicast->lines[0].lost += 5;
    later.multicast->repairs_sent += 2;
    const Json rates = topic_rates(engine::topics_answer(multicast_topics()), engine::topics_answer(later), 0.5);
    EXPECT_EQ(from_title(topic_rates_text(rates), "LINE"),
              R"(LINE  GROUPS         RECEIVED   FIRST     LOST       AHEAD
A     ff15::/120     90 (0/s)   20 (0/s)  15 (10/s)  no
B     ff15::100/120  100 (0/s)  80 (0/s)  0 (0/s)    yes
repairs: 14 (4/s) sent, 3 (0/s) received; put off for the budget: 1 (0/s)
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

TOPIC    SUBSCRIBER  UP   HANDLED  LAG  HOLDS  BLOCKS  SHARED  MISSED
md.{"\}  b           yes      900    0  no     no      yes          0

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
