#include "topics/publish/starts.hpp"

#include <vector>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using StartsTest = PublisherPartsTest;

TEST_F(StartsTest, RewindsASubscriberThatIsAheadOfTheJournal) {
    JournalLink& journal =
        link.emplace(node.agenda.journal_bells(), std::vector<JournalLink::Epoch>{{7, 1}}, 10, false);
    publish({}, {.link = &journal});
    EXPECT_TRUE(open(25));
    EXPECT_EQ(sent(), (Sent{FrameKind::offer, FrameKind::start}));
    EXPECT_EQ(last<StartFrame>().first, 10U);
    EXPECT_EQ(last_frame.header.flags, protocol::topics::kStartRewound);
    EXPECT_EQ(told(), Kinds{Item::Kind::joined});
}

}  // namespace
}  // namespace bowline::topics::test
