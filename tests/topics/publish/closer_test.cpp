#include "topics/publish/closer.hpp"

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using CloserTest = PublisherPartsTest;

TEST_F(CloserTest, FreesATopicWhenItsSubscriberHasReadTheRest) {
    Topic& topic = read();
    ASSERT_EQ(send(topic), Refusal::none);
    side.table.close(topic);
    const Time later = now + Duration::s(2);
    side.closer.serve(later);
    EXPECT_EQ(sent(), Sent{FrameKind::end});
    EXPECT_TRUE(side.closer.on_end_ack(kSelf, EndAckFrame{.epoch = 7}));
    side.closer.serve(later);
    EXPECT_EQ(topic.phase, Topic::Phase::ending);
    EXPECT_TRUE(side.subscribers.on_progress(kSelf, ProgressFrame{.serial = 5, .handled = 1}));
    side.closer.serve(later);
    EXPECT_EQ(topic.phase, Topic::Phase::closed);
    EXPECT_EQ(told(), (Kinds{Item::Kind::left, Item::Kind::closed}));
}

}  // namespace
}  // namespace bowline::topics::test
