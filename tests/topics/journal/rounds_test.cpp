#include "topics/journal/rounds.hpp"

#include <cstdint>

#include <gtest/gtest.h>

#include "protocol/time.hpp"

namespace bowline::topics::journaling {
namespace {

protocol::Time at_millisecond(std::int64_t count) { return protocol::Time() + protocol::Duration::ms(count); }

/// Has written and synced its first message at 3 ms.
Rounds rounds_under_way() {
    Rounds rounds({.write = protocol::Duration::ms(10), .sync = protocol::Duration::ms(100)});
    rounds.begin(at_millisecond(3), {2, 1, 1}, {});
    return rounds;
}

TEST(Rounds, BeginAtTheMultiplesOfTheirDelays) {
    const Rounds rounds = rounds_under_way();
    EXPECT_EQ(rounds.due(at_millisecond(9), {5, 2, 2}, {}), Rounds::Step::none);
    EXPECT_EQ(rounds.deadline({5, 2, 2}), at_millisecond(10));
    EXPECT_EQ(rounds.due(at_millisecond(10), {5, 2, 2}, {}), Rounds::Step::write);
    EXPECT_EQ(rounds.due(at_millisecond(99), {5, 5, 2}, {}), Rounds::Step::none);
    EXPECT_EQ(rounds.deadline({5, 5, 2}), at_millisecond(100));
    EXPECT_EQ(rounds.due(at_millisecond(100), {5, 5, 2}, {}), Rounds::Step::sync);
    EXPECT_TRUE(rounds.deadline({5, 5, 5}).is_never());
}

TEST(Rounds, HurryOnlyForTheMessagesThatAreAwaited) {
    const Rounds rounds = rounds_under_way();
    EXPECT_EQ(rounds.due(at_millisecond(4), {5, 2, 2}, {.synced = 3}), Rounds::Step::sync);
    EXPECT_EQ(rounds.due(at_millisecond(4), {5, 3, 3}, {.synced = 3}), Rounds::Step::none);
    EXPECT_EQ(rounds.due(at_millisecond(4), {5, 2, 2}, {.written = 3}), Rounds::Step::write);
    EXPECT_EQ(rounds.due(at_millisecond(4), {5, 5, 5}, {.synced = UINT64_MAX}), Rounds::Step::none);
}

TEST(Rounds, AStepStaysDueUntilItHasCoveredItsMessages) {
    Rounds rounds = rounds_under_way();
    rounds.begin(at_millisecond(10), {900, 2, 2}, {});
    EXPECT_FALSE(rounds.owes_sync({900, 500, 2}));
    EXPECT_EQ(rounds.due(at_millisecond(11), {950, 500, 2}, {}), Rounds::Step::write);
    EXPECT_EQ(rounds.due(at_millisecond(11), {950, 900, 2}, {}), Rounds::Step::none);
    rounds.begin(at_millisecond(100), {2000, 900, 2}, {});
    EXPECT_TRUE(rounds.owes_sync({2000, 1500, 1500}));
    EXPECT_EQ(rounds.due(at_millisecond(101), {2100, 1500, 1500}, {}), Rounds::Step::sync);
    EXPECT_EQ(rounds.due(at_millisecond(101), {2100, 2000, 2000}, {}), Rounds::Step::none);
}

TEST(Rounds, WithoutDelaysEveryMessageIsSyncedAtOnce) {
    Rounds rounds({});
    rounds.begin(at_millisecond(3), {2, 1, 1}, {});
    EXPECT_EQ(rounds.due(at_millisecond(3), {3, 2, 2}, {}), Rounds::Step::sync);
}

}  // namespace
}  // namespace bowline::topics::journaling
