#include "topics/replicas/operate/shared_figures.hpp"

#include <gtest/gtest.h>

namespace bowline::topics::replicas {
namespace {

TEST(SharedFigures, TheTwoNumbersAreCurrentWhateverWasDescribed) {
    SharedFigures shared;
    shared.set_numbers(9, 7);
    shared.update([](ReplicaFigures& figures) { figures.epoch = figures.last = figures.committed = 3; });
    const ReplicaFigures copy = shared.copy();
    EXPECT_EQ(copy.epoch, 3U);
    EXPECT_EQ(copy.last, 9U);
    EXPECT_EQ(copy.committed, 7U);
}

TEST(SharedFigures, StayAsTheyAreAndStaleWhileAnotherHasTheLock) {
    SharedFigures shared;
    FiguresLock lock(nullptr);
    const auto describe = [&lock](ReplicaFigures& figures) {
        EXPECT_FALSE(lock.try_lock());
        ++figures.epoch;
    };
    EXPECT_TRUE(shared.try_update(lock, describe));
    ASSERT_TRUE(lock.try_lock());
    EXPECT_FALSE(shared.try_update(lock, describe));
    EXPECT_TRUE(shared.is_stale());
    EXPECT_EQ(shared.copy().epoch, 1U);
    EXPECT_FALSE(lock.try_lock());
    lock.unlock();
    EXPECT_TRUE(shared.try_update(lock, describe));
    EXPECT_FALSE(shared.is_stale());
    EXPECT_EQ(shared.copy().epoch, 2U);
}

}  // namespace
}  // namespace bowline::topics::replicas
