#include "dataplane/doorbell_listener.hpp"

#include <set>
#include <vector>

#include <gtest/gtest.h>

namespace bowline::dataplane {
namespace {

class DoorbellListenerTest : public testing::Test {
protected:
    /// Runs a turn and returns the peers it checked, clearing their news.
    std::vector<PeerIndex> turn() {
        std::vector<PeerIndex> looked;
        listener_.turn(
            bells_, [this](PeerIndex peer) { return news_.contains(peer); },
            [&](PeerIndex peer) {
                looked.push_back(peer);
                news_.erase(peer);
            });
        return looked;
    }

    using Peers = std::vector<PeerIndex>;
    Doorbells bells_{3};
    DoorbellListener listener_;
    std::set<PeerIndex> news_;
};

TEST_F(DoorbellListenerTest, HearsThePeerThatRangLastBeforeItRingsAgain) {
    news_ = {1};
    EXPECT_EQ(turn(), Peers()) << "nobody has rung yet";
    bells_.ring(1);
    EXPECT_EQ(turn(), Peers{1});
    EXPECT_EQ(turn(), Peers());
    news_ = {1, 2};
    EXPECT_EQ(turn(), Peers{1});
    bells_.ring(2);
    EXPECT_EQ(turn(), Peers{2});
}

TEST_F(DoorbellListenerTest, ABusyPeerDoesNotKeepOthersWaitingForLong) {
    bells_.ring(0);
    EXPECT_EQ(turn(), Peers{0});
    bells_.ring(2);
    int turns = 0;
    do {
        news_ = {0};
        ASSERT_LT(++turns, 10);
    } while (turn() != Peers{2});
}

TEST_F(DoorbellListenerTest, ABellForWhatHasBeenHeardAlreadyWaitsForAWhile) {
    bells_.ring(1);
    EXPECT_EQ(turn(), Peers{1});
    news_ = {1};
    EXPECT_EQ(turn(), Peers{1});
    bells_.ring(1);
    int turns = 1;
    for (; turn() != Peers{1}; ++turns) {
        ASSERT_LT(turns, 100) << "it may tell of something else after all";
    }
    EXPECT_GT(turns, 1);
}

TEST_F(DoorbellListenerTest, AnotherPeersBellIsAnsweredAtOnce) {
    bells_.ring(1);
    EXPECT_EQ(turn(), Peers{1});
    news_ = {1};
    EXPECT_EQ(turn(), Peers{1});
    bells_.ring(1);
    bells_.ring(2);
    EXPECT_EQ(turn(), (Peers{1, 2}));
}

}  // namespace
}  // namespace bowline::dataplane
