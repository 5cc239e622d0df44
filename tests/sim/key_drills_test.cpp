#include "key_drills.hpp"

#include <gtest/gtest.h>

namespace bowline::sim {
namespace {

// Guards R11.
TEST(KeyDrills, ARevokedKeyIsOutAtOnceAndStaysOutWhenTheSourceForgets) {
    Arena arena;
    EXPECT_EQ(drill_revocation(arena), "");
}

// Guards R11.
TEST(KeyDrills, AKeyThatAReloadTookAwayIsNotTakenFromTheSource) {
    Arena arena;
    EXPECT_EQ(drill_withdrawal(arena), "");
}

// Guards R11.
TEST(KeyDrills, AKeyProvesOneName) {
    Arena arena;
    EXPECT_EQ(drill_shared_key(arena), "");
}

// Guards R11.
TEST(KeyDrills, NoSessionSendsAfterAJumpOfTheClocksAndNoMessageIsLost) {
    Arena arena;
    EXPECT_EQ(drill_clock_jump(arena), "");
}

}  // namespace
}  // namespace bowline::sim
