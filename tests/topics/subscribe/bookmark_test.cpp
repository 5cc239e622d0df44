// A feed is freed at each stage, and another one resumes there. Guards R49.

#include "topics/subscribe/bookmark.hpp"

#include <cstdint>
#include <memory_resource>
#include <vector>

#include <gtest/gtest.h>

#include "topics/subscribe/feed.hpp"

namespace bowline::topics::test {
namespace {

static_assert(sizeof(Bookmark) <= 80, "a node keeps up to 65,536 of them");

/// A feed that has handled 9 messages of epoch 7 and stored 4, and its successor, whose subscription wants no replay.
struct FreedAndResumed {
    static constexpr std::uint64_t kOldSerial = 2;
    static constexpr std::uint64_t kNewSerial = 3;

    FreedAndResumed(bool is_journaled, bool holds) {
        for (Feed* const feed : {&freed, &resumed}) {
            feed->on_offered(0, Time(), is_journaled);
            feed->progress.on_holders_changed(holds);
        }
        Interest interest;
        interest.wants_replay = true;
        freed.begin({1, interest, 7, kOldSerial});
        freed.life.on_opening();
        freed.on_started({.first = 1}, items);
        freed.pass(9);
        freed.on_handled(9);
        freed.position.on_stored(4);
        freed.life.on_closed();
    }
    [[nodiscard]] Bookmark bookmark() const { return {freed, memory}; }
    const Feed& resume(const Bookmark& at, std::uint64_t epoch) {
        resumed.resume(at, {1, Interest(), epoch, kNewSerial});
        resumed.check_invariants();
        return resumed;
    }

    std::pmr::memory_resource* memory = std::pmr::new_delete_resource();
    Feed freed{1, 0, "md", memory};
    Feed resumed{2, 0, "md", memory};
    std::vector<Item> items;
};

TEST(Bookmark, EachStageResumesWithEachOffer) {
    using enum Bookmark::Stage;
    struct Case {
        Bookmark::Stage stage;
        bool is_journaled;
        std::uint64_t epoch;
        std::uint64_t from;
        bool goes_on;  ///< without another start
        bool holds;
    };
    const std::vector<Case> cases{
        {unstarted, false, 7, 10, false, false}, {unstarted, false, 9, 1, false, false},
        {unstarted, true, 7, 10, false, false},  {unstarted, true, 9, 10, false, false},
        {reading, false, 7, 10, true, true},     {reading, false, 9, 1, false, false},
        {reading, true, 7, 10, true, true},      {reading, true, 9, 10, false, false},
        {ended, false, 7, 10, true, false},      {ended, false, 9, 1, false, false},
        {ended, true, 7, 10, false, false},      {ended, true, 9, 10, false, false},
    };
    for (const Case& it : cases) {
        SCOPED_TRACE(&it - cases.data());
        FreedAndResumed feeds(it.is_journaled, true);
        if (it.stage != reading) {
            it.stage == ended ? feeds.freed.end.on_ended() : feeds.freed.end.on_gone();
        }
        ASSERT_EQ(feeds.bookmark().stage(), it.stage);
        const Feed& feed = feeds.resume(feeds.bookmark(), it.epoch);
        EXPECT_EQ(feed.opening.from(), it.from);
        EXPECT_EQ(feed.next(), it.goes_on ? 10U : 0U);
        EXPECT_EQ(feed.position.next(), it.goes_on ? 0U : 10U);
        EXPECT_EQ(feed.position.wants_replay(), it.goes_on);
        EXPECT_EQ(feed.end.is_told(), it.goes_on && it.stage == ended);
        EXPECT_EQ(feed.position.serial(), it.holds ? FreedAndResumed::kOldSerial : FreedAndResumed::kNewSerial);
        EXPECT_EQ(feed.released(), it.holds ? 4U : 0U);
    }
}

TEST(Bookmark, AFeedThatHoldsNothingGetsANewSerial) {
    FreedAndResumed feeds(false, false);
    const Feed& feed = feeds.resume(feeds.bookmark(), 7);
    EXPECT_EQ(feed.position.serial(), FreedAndResumed::kNewSerial);
    EXPECT_EQ(feed.released(), 9U);
}

TEST(Bookmark, TakesOnlyAStoredPositionThatItsFeedHasPassed) {
    FreedAndResumed feeds(false, true);
    Bookmark bookmark = feeds.bookmark();
    bookmark.on_stored(7, 7);
    bookmark.on_stored(7, 6);
    bookmark.on_stored(7, 11);
    bookmark.on_stored(9, 9);
    EXPECT_EQ(feeds.resume(bookmark, 7).released(), 6U);
}

TEST(Bookmark, AStartForInitialValuesKeepsTheHold) {
    FreedAndResumed feeds(false, true);
    feeds.freed.values.begin(true);
    ASSERT_FALSE(feeds.resume(feeds.bookmark(), 7).has_started());
    feeds.resumed.life.on_opening();
    EXPECT_TRUE(feeds.resumed.on_started({.first = 10}, feeds.items).owes_progress);
    EXPECT_EQ(feeds.resumed.released(), 4U);
}

}  // namespace
}  // namespace bowline::topics::test
