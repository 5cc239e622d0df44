#include "topics/publish/activity.hpp"

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using ActivityTest = PublisherPartsTest;

TEST_F(ActivityTest, RetiresATopicThatHasHadNoMessageBetweenTwoLooks) {
    Topic& topic = publish();
    ASSERT_EQ(send(topic), Refusal::none);
    const Time next_look = side.activity.serve(now);
    EXPECT_EQ(next_look, now + Duration::ms(100));
    EXPECT_TRUE(topic.writer.view().is_active());
    EXPECT_TRUE(side.activity.serve(next_look).is_never());
    EXPECT_FALSE(topic.writer.view().is_active());
}

}  // namespace
}  // namespace bowline::topics::test
