#include "topics/replicas/deferred_work.hpp"

#include <gtest/gtest.h>

namespace bowline::topics::replicas {
namespace {

TEST(DeferredWork, IsDoneOnceForEachStart) {
    int done = 0;
    DeferredWork work([&done] { ++done; });
    work.start(false);
    EXPECT_EQ(done, 1);
    work.start(true);
    EXPECT_TRUE(work.is_pending());
    EXPECT_EQ(done, 1);
    work.finish();
    work.finish();
    EXPECT_FALSE(work.is_pending());
    EXPECT_EQ(done, 2);
}

}  // namespace
}  // namespace bowline::topics::replicas
