#include "inbox_drill.hpp"

#include <gtest/gtest.h>

namespace bowline::sim {
namespace {

TEST(DedicatedInbox, NoMessageStaysInItWhileItsStreamHasRoom) {
    Arena arena;
    EXPECT_EQ(drill_inbox(arena), "");
}

}  // namespace
}  // namespace bowline::sim
