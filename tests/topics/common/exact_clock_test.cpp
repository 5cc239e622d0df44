#include "topics/common/exact_clock.hpp"

#include <gtest/gtest.h>

namespace bowline::topics {
namespace {

TEST(ExactClock, IsReadAtEachCallWhateverThePollWasGiven) {
    protocol::Time present = protocol::Time::at_ns(50);
    const ExactClock clock([&present] { return present; });
    EXPECT_TRUE(clock.is_set());
    EXPECT_EQ(clock.now(protocol::Time::at_ns(7)), present);
    present = protocol::Time::at_ns(60);
    EXPECT_EQ(clock.now(), present);
}

TEST(ExactClock, GivesThePollsTimeIfThereIsNothingToRead) {
    for (const ExactClock& clock : {ExactClock(), ExactClock(nullptr)}) {
        EXPECT_FALSE(clock.is_set());
        EXPECT_EQ(clock.now(protocol::Time::at_ns(7)), protocol::Time::at_ns(7));
    }
}

}  // namespace
}  // namespace bowline::topics
