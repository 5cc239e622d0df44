#include "dataplane/watched_inboxes.hpp"

#include <cstdint>
#include <map>
#include <set>

#include <gtest/gtest.h>

namespace bowline::dataplane {
namespace {

class WatchedInboxesTest : public testing::Test {
public:
    [[nodiscard]] std::uint64_t committed(PeerIndex peer) { return sent_[peer]; }
    void on_doorbell(PeerIndex peer) {
        news_.erase(peer);
        ++bells_;
    }
    void ask_for_bell(PeerIndex peer, bool asks) { asks ? void(silent_.erase(peer)) : void(silent_.insert(peer)); }

protected:
    using Peers = std::set<PeerIndex>;
    static constexpr PeerIndex kNewcomer = WatchedInboxes::kMost;

    void send(const Peers& peers) {
        for (const PeerIndex peer : peers) {
            ++sent_[peer];
            news_.insert(peer);
        }
    }
    void fill() {
        for (PeerIndex peer = 0; peer <= kNewcomer; ++peer) {
            watched_.on_active(*this, peer);
        }
    }
    /// All but peer 0 have a message in each.
    void busy_turn() {
        send({1, 2, 3});
        watched_.on_active(*this, kNewcomer);
        watched_.turn(*this, kNoPeer);
    }
    void turn_until_first_is_asked() {
        for (std::uint32_t turns = 0; silent_.contains(0); ++turns) {
            ASSERT_LE(turns, 2 * WatchedInboxes::kTurnsPerReview);
            busy_turn();
        }
    }

    WatchedInboxes watched_;
    std::map<PeerIndex, std::uint64_t> sent_;
    int bells_ = 0;
    Peers news_;
    Peers silent_;  ///< they do not ring
};

TEST_F(WatchedInboxesTest, PeersThatDoNotRingArePolled) {
    fill();
    EXPECT_EQ(silent_, (Peers{0, 1, 2, 3}));
    send({0, 2, 3, kNewcomer});
    watched_.turn(*this, 3);
    EXPECT_EQ(news_, (Peers{3, kNewcomer}));
}

TEST_F(WatchedInboxesTest, AQuietPeerKeepsItsPlaceWhileNoOtherNeedsIt) {
    watched_.on_active(*this, 0);
    send({0});
    for (std::uint32_t turns = 0; turns != 4 * WatchedInboxes::kTurnsPerReview; ++turns) {
        watched_.turn(*this, kNoPeer);
    }
    EXPECT_EQ(silent_, Peers{0});
    EXPECT_EQ(bells_, 1) << "although the message may still be waiting for room";
}

TEST_F(WatchedInboxesTest, AQuietPeerGivesWayToABusyOne) {
    fill();
    turn_until_first_is_asked();
    for (std::uint32_t turns = 0; turns <= WatchedInboxes::kTurnsPerReview; ++turns) {
        busy_turn();
    }
    EXPECT_EQ(silent_, (Peers{1, 2, 3, kNewcomer}));
}

TEST_F(WatchedInboxesTest, ASendThatHasMissedTheRequestIsFoundForAWholeReview) {
    fill();
    turn_until_first_is_asked();
    for (std::uint32_t turns = 1; turns != WatchedInboxes::kTurnsPerReview; ++turns) {
        busy_turn();
    }
    send({0});
    busy_turn();
    EXPECT_EQ(news_, Peers());
    EXPECT_EQ(silent_, (Peers{0, 1, 2, 3}));
}

}  // namespace
}  // namespace bowline::dataplane
