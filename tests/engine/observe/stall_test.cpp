#include "engine/observe/stall.hpp"

#include <gtest/gtest.h>

namespace bowline::engine {
namespace {

/// A peer with traffic flowing and capacity to spare.
class StallTest : public testing::Test {
protected:
    StallTest() {
        peer_ = {.in_view = true,
                 .external_views = false,
                 .neighbour_known = true,
                 .associated = true,
                 .congestion_controlled = false};
        connection_.in_view = connection_.associated = true;
        send_.open = true;
        send_.una = 10;
        send_.nxt = 12;
        send_.end = 13;
        send_.limit = 74;
        send_.in_flight_pkts = 2;
        send_.cwnd_pkts = 64;
        send_.waits = true;
        connection_.receive.open = true;
        connection_.receive.free_pkts = 3;
    }
    Stall sending() const { return why_not_sending(peer_, connection_); }

    Reachability peer_;
    dataplane::ConnectionSnapshot connection_;
    dataplane::ConnectionSnapshot::Send& send_ = connection_.send;
};

TEST_F(StallTest, IsNoneWhereSomethingHasMerelyNotLeftYet) { EXPECT_EQ(sending(), Stall::none); }

TEST_F(StallTest, SaysWhatKeepsEverythingBackEvenIfNothingWaits) {
    send_.waits = false;
    peer_.associated = false;
    EXPECT_EQ(sending(), Stall::no_association);
    peer_.neighbour_known = false;
    EXPECT_EQ(sending(), Stall::neighbour);
    peer_.in_view = false;
    EXPECT_EQ(sending(), Stall::neighbour) << "a static view waits for the peer's answer";
    peer_.external_views = true;
    EXPECT_EQ(sending(), Stall::no_view);
}

TEST_F(StallTest, TellsAFullRingFromAFullWindow) {
    send_.nxt = send_.limit;
    EXPECT_EQ(sending(), Stall::window);
    send_.una = send_.limit;
    EXPECT_EQ(sending(), Stall::peer_not_reading);
    send_.waits = false;
    EXPECT_EQ(sending(), Stall::none) << "nothing is kept back";
}

TEST_F(StallTest, BlamesTheReaderForWhatLiesInSharedMemory) {
    peer_.on_host = true;
    EXPECT_EQ(sending(), Stall::none);
    send_.in_flight_pkts = send_.cwnd_pkts;
    EXPECT_EQ(sending(), Stall::peer_not_reading);
    send_.in_flight_pkts = 2;
    send_.backoff = 1;
    EXPECT_EQ(sending(), Stall::peer_not_reading) << "a timeout is no loss there";
}

TEST_F(StallTest, TellsCongestionFromTheConfiguredWindow) {
    send_.in_flight_pkts = send_.cwnd_pkts;
    EXPECT_EQ(sending(), Stall::window);
    send_.is_slowed = true;
    EXPECT_EQ(sending(), Stall::congestion);
    send_.is_slowed = false;
    peer_.congestion_controlled = true;
    EXPECT_EQ(sending(), Stall::congestion);
}

TEST_F(StallTest, SaysWhatTheNodeItselfLacks) {
    send_.lacks_packets = true;
    EXPECT_EQ(sending(), Stall::pool_empty);
    send_.backoff = 2;
    EXPECT_EQ(sending(), Stall::pool_empty) << "nor can an answer be received";
    send_.waits = false;
    EXPECT_EQ(sending(), Stall::pool_empty) << "though nothing more waits to be sent";
    send_.device_full = true;
    EXPECT_EQ(sending(), Stall::device_full);
}

TEST_F(StallTest, SaysThatAPeerDoesNotAnswerWhateverElseHolds) {
    send_.waits = false;
    send_.backoff = 1;
    EXPECT_EQ(sending(), Stall::no_answer);
    send_.una = send_.nxt;
    EXPECT_EQ(sending(), Stall::none) << "all of it has been acknowledged";
}

TEST_F(StallTest, OfReceivingIsAFullRingHere) {
    EXPECT_EQ(why_not_receiving(connection_), Stall::none);
    connection_.receive.free_pkts = 0;
    EXPECT_EQ(why_not_receiving(connection_), Stall::not_reading);
    connection_.receive.open = false;
    EXPECT_EQ(why_not_receiving(connection_), Stall::none) << "a tombstone has no room, and needs none";
}

}  // namespace
}  // namespace bowline::engine
