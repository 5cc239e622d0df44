#include "dataplane/ingest/requester.hpp"

#include <cstdint>
#include <vector>

#include <gtest/gtest.h>

#include "requesting.hpp"

namespace bowline::dataplane::ingest::test {
namespace {

using AllAsked = std::vector<RequestedFeed::Asked>;

TEST(Requester, AsksAtOnceForTheRestAndForTheNextHole) {
    RequestedFeed feed;
    feed.arrive(0, 17);
    feed.arrive(0, 20);
    feed.arrive(0, 22, 0);
    feed.run();
    EXPECT_EQ(feed.asked, (AllAsked{{10'000, 0, 2, 15}, {10'100, 0, 12, 5}, {10'200, 0, 18, 2}, {10'300, 0, 21, 1}}));
    EXPECT_EQ(feed.missed(), 0U);
}

TEST(Requester, LeavesAHoleToTheLinesFirst) {
    RequestedFeed feed;
    feed.arrive(0, 3);
    feed.arrive(9'000, 2);
    feed.run();
    EXPECT_TRUE(feed.asked.empty());
}

TEST(Requester, BacksOffAndEndsWithTheGap) {
    RequestedFeed feed;
    feed.round_trips = {};
    feed.arrive(0, 3);
    feed.run();
    AllAsked expected;
    for (const std::int64_t ms : {10, 20, 30, 50, 70, 110, 150, 190}) {
        expected.push_back({ms * 1000, static_cast<std::uint16_t>(expected.size() % 2), 2, 1});
    }
    EXPECT_EQ(feed.asked, expected);
    EXPECT_EQ(feed.missed(), 1U);
}

TEST(Requester, StaysWithTheServerThatAnswers) {
    RequestedFeed feed;
    feed.round_trips[0].reset();
    feed.arrive(0, 3);
    feed.arrive(900'000, 5);
    feed.run();
    EXPECT_EQ(feed.asked, (AllAsked{{10'000, 0, 2, 1}, {20'000, 1, 2, 1}, {910'000, 1, 4, 1}}));
}

TEST(Requester, ReturnsToASlowServer) {
    RequestedFeed feed;
    feed.round_trips = {15'000, {}};
    feed.arrive(0, 13);
    feed.run();
    EXPECT_EQ(feed.asked.at(2), (RequestedFeed::Asked{25'000, 0, 12, 1}));
}

TEST(Requester, LeavesADeadServerAlthoughTheHoleKeepsMoving) {
    RequestedFeed feed;
    feed.round_trips[0].reset();
    feed.arrive(0, 200);
    for (std::uint32_t number = 2; number < 60; ++number) {
        feed.arrive(std::int64_t{number} * 4'000, number, 1, 0);
        feed.arrive(std::int64_t{number} * 4'000, 199 + number);
    }
    feed.run();
    EXPECT_EQ(feed.missed(), 0U);
}

TEST(Requester, KeepsItsPace) { EXPECT_EQ(fault_of_requests(), ""); }

TEST(Requester, CapsTheCountAndKeepsWhatCameInTime) {
    RequestedFeed feed(1);
    feed.arrive(0, 65'538);
    feed.arrive(0, 65'539);
    feed.run();
    EXPECT_EQ(feed.asked, (AllAsked{{10'000, 0, 2, Requester::kMessagesMax}}));
    EXPECT_EQ(feed.missed(), 65'526U);
}

}  // namespace
}  // namespace bowline::dataplane::ingest::test
