#include "topics/common/figures_lock.hpp"

#include <gtest/gtest.h>

namespace bowline::topics {
namespace {

TEST(FiguresLock, ATryThatFailsLeavesItWithItsHolder) {
    FiguresLock lock(nullptr);
    lock.lock();
    EXPECT_FALSE(lock.try_lock());
    EXPECT_FALSE(lock.try_lock());
    lock.unlock();
    EXPECT_TRUE(lock.try_lock());
    EXPECT_FALSE(lock.try_lock());
}

TEST(FiguresLock, OnlyOneThatWaitsPausesAndItLooksAgainAfterEachPause) {
    // A Pause cannot capture. This one stands for the holder, which lets go during the third.
    static int pauses = 0;
    static FiguresLock lock([] {
        if (++pauses == 3) {
            lock.unlock();
        }
    });
    pauses = 0;
    lock.lock();
    EXPECT_FALSE(lock.try_lock());
    EXPECT_EQ(pauses, 0);
    lock.lock();
    EXPECT_EQ(pauses, 3);
    EXPECT_FALSE(lock.try_lock());
    lock.unlock();
}

}  // namespace
}  // namespace bowline::topics
