#include "topics/publish/send_gate.hpp"

#include <gtest/gtest.h>

namespace bowline::topics::test {
namespace {

TEST(SendGate, ATimedSendAndAClosedTopicTakeTheSlowPath) {
    SendGate gate(100);
    EXPECT_FALSE(gate.takes_plain_sends());
    gate.set_active(true);
    EXPECT_TRUE(gate.takes_plain_sends());
    gate.time_next_send();
    EXPECT_FALSE(gate.is_plain(1));
    ASSERT_TRUE(gate.times_next_send());
    gate.begin_timing(4, protocol::Time());
    EXPECT_TRUE(gate.takes_plain_sends());
    EXPECT_EQ(gate.timed_number(), 4U);
    EXPECT_TRUE(gate.refuse_owner());
    gate.set_active(true);
    EXPECT_FALSE(gate.takes_plain_sends());
}

}  // namespace
}  // namespace bowline::topics::test
