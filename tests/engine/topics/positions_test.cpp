// What positions say at each moment, and what happens to a subscriber that resumes from them.
#include <cstdint>
#include <filesystem>
#include <string>
#include <thread>
#include <tuple>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/engine/topics/nodes.hpp"

namespace bowline::tests {
namespace {

class Positions : public Topics {
protected:
    using Place = std::pair<std::uint64_t, std::uint64_t>;

    /// The epoch and the next number in "md.x", or zeros.
    static Place place_of(const Subscription& reading) {
        const std::vector<TopicPosition> all = reading.positions();
        return all.empty() ? Place() : Place(all.front().epoch, all.front().next);
    }
    [[nodiscard]] std::vector<TopicPosition> at(std::uint64_t next) const {
        return {{"a", "md.x", topic.epoch(), next}};
    }
    [[nodiscard]] bool has_handled(std::uint64_t number) {
        return until([&] { return topic.subscribers().at(0).handled >= number; }) &&
               topic.subscribers().at(0).handled == number;
    }
    /// Restarts the publisher with that journal, or with none, and publishes `count` messages.
    [[nodiscard]] bool restart(const std::string& journal, std::uint64_t count) {
        a->engine.stop(*a, {});
        Config config = config_of("a");
        config.journal = journal.empty() ? "" : disk.path() + "/" + journal;
        config.journal_segment_bytes = kSmallHistory;
        a.emplace(config);
        topic = *a->engine.publish("md.x", {.history_bytes = kSmallHistory});
        return publish(count, 20);
    }
    /// Reads to the end of the present epoch, item by item. Returns each position that `b` has on the way.
    std::vector<Place> follow() {
        std::vector<Place> places = {place_of(subscription)};
        b->limit = 1;
        EXPECT_TRUE(until([&] {
            if (const Place place = place_of(subscription); place != places.back()) {
                places.push_back(place);
            }
            return places.back() == Place(topic.epoch(), topic.status().sent + 1);
        }));
        return places;
    }
    static std::string rewound(std::uint64_t first, std::uint64_t last) {
        return "topic_rewound a:md.x " + std::to_string(first + last);
    }

    tools::ScratchFolder disk;
};

INSTANTIATE_TEST_SUITE_P(Ways, Positions,
                         testing::Values(std::tuple(Config::Mode::inline_, TopicWay::shared_log),
                                         std::tuple(Config::Mode::dedicated, TopicWay::udp)),
                         name_of_way);

TEST_P(Positions, StayInTheOldEpochUntilTheNewOneHasStarted) {
    ASSERT_TRUE(join() && publish(10, 20) && catch_up(*b));
    const std::uint64_t old = topic.epoch();
    ASSERT_TRUE(restart("", 1));
    EXPECT_EQ(follow(), (std::vector<Place>{{old, 11}, {topic.epoch(), 1}, {topic.epoch(), 2}}));
    EXPECT_FALSE(b->has_heard("topic_rewound"));
}

TEST_P(Positions, ThatAnotherSubscriptionWasGivenDoNotLagBehind) {
    ASSERT_TRUE(restart("", 10));
    subscription = *b->engine.subscribe("md.x", {.positions = at(3)});
    const Subscription other = *b->engine.subscribe("news", {.positions = at(3)});
    ASSERT_TRUE(catch_up(*b));
    EXPECT_EQ(place_of(other).second, 11U);
    ASSERT_TRUE(subscription.cancel());
    EXPECT_EQ(place_of(other).second, 11U);
}

TEST_P(Positions, BeyondTheEndAreRewoundAndMoveOnlyWithThatEvent) {
    for (const char* const journal : {"", "journal"}) {
        ASSERT_TRUE(restart(journal, 3));
        ASSERT_TRUE(a->engine.subscribe("md.x", {.positions = at(9)}) && catch_up(*a));
        EXPECT_TRUE(a->has_heard(rewound(4, 8)));
    }
    subscription = *b->engine.subscribe("md.x", {.positions = at(9)});
    EXPECT_EQ(follow(), (std::vector<Place>{{topic.epoch(), 9}, {topic.epoch(), 4}}));
    EXPECT_EQ(b->news, std::vector{rewound(4, 8)});
}

TEST_P(Positions, InAJournalThatWasReplacedOrTurnedOffAreRewound) {
    ASSERT_TRUE(restart("journal", 2));
    subscription = *b->engine.subscribe("md.x", {.from = From::first});
    ASSERT_TRUE(catch_up(*b));
    for (const char* const journal : {"another", ""}) {
        const std::uint64_t old = topic.epoch();
        ASSERT_TRUE(restart(journal, 2));
        const std::uint64_t epoch = topic.epoch();
        EXPECT_EQ(follow(), (std::vector<Place>{{old, 3}, {old, 1}, {epoch, 1}, {epoch, 2}, {epoch, 3}}));
        std::vector<std::string> news = {rewound(1, 2)};
        if (*journal == '\0') {  // nothing can tell whether the old journal had more
            news.insert(news.begin(), "topic_incomplete a:md.x 3");
        }
        EXPECT_EQ(std::exchange(b->news, {}), news);
    }
}

TEST_P(Positions, InACopyAreRewoundWhenTheOriginalJournalReturns) {
    ASSERT_TRUE(restart("journal", 5) && until([&] { return topic.status().synced == 5; }));
    std::filesystem::copy(disk.path() + "/journal", disk.path() + "/copy", std::filesystem::copy_options::recursive);
    ASSERT_TRUE(restart("copy", 2));
    const std::vector<TopicPosition> stored = at(8);
    ASSERT_TRUE(restart("journal", 4));
    ASSERT_TRUE(b->engine.subscribe("md.x", {.positions = stored}) && catch_up(*b));
    EXPECT_EQ(b->news, std::vector{rewound(1, 7)});
    EXPECT_EQ(b->logs["a:md.x"].messages, 9U);
}

TEST_P(Positions, ReleaseAHoldOnlyOnceTheyAreStored) {
    ASSERT_TRUE(join({.history_bytes = kSmallHistory, .hold_for = {"b"}, .hold_limit = kTopicPatience}));
    ASSERT_TRUE(subscription.hold_until_stored() && publish(64, 1000) && catch_up(*b));
    ASSERT_TRUE(subscription.mark_stored({{"a", "md.x", topic.epoch() + 1, 50},
                                          {"c", "md.x", topic.epoch(), 50},
                                          at(66).front(),
                                          at(11).front(),
                                          at(5).front()}));
    ASSERT_TRUE(has_handled(10) && publish(10, 1000));
    EXPECT_FALSE(send(1000));
    EXPECT_EQ(topic.status().oldest, 11U);
    ASSERT_TRUE(subscription.cancel() && until([&] { return a->has_heard("subscriber_left"); }));
    EXPECT_EQ(a->news.back(), "subscriber_left b:md.x 10");
}

TEST_P(Positions, AreAwaitedWhileAnyMatchingSubscriptionAsksForThat) {
    ASSERT_TRUE(join({.hold_for = {"b"}}));
    EXPECT_EQ(subscription.mark_stored(at(1)).error().kind, Error::Kind::misuse);
    Subscription storing = *b->engine.subscribe(">");
    ASSERT_TRUE(storing.hold_until_stored() && publish(5, 20) && catch_up(*b));
    std::thread([&] { EXPECT_FALSE(storing.mark_stored(at(6)) || storing.hold_until_stored()); }).join();
    EXPECT_TRUE(storing.mark_stored(at(3)) && has_handled(2));
    EXPECT_TRUE(storing.cancel() && has_handled(5));
}

}  // namespace
}  // namespace bowline::tests
