// Two workers' ports on one device, polled in turn. A packet goes to its owner, whichever queue it arrives on.
#include "dataplane/steering_port.hpp"

#include <array>
#include <memory>
#include <vector>

#include <gtest/gtest.h>

#include "steered_frames.hpp"

namespace bowline::dataplane {
namespace {

using protocol::wire::Type;

class SteeringPortTest : public testing::Test {
protected:
    static constexpr std::uint16_t kPeers = 4;
    static constexpr std::size_t kPackets = 3000;

    SteeringPortTest() { open(2); }
    ~SteeringPortTest() override {
        // A packet is freed to the port of the worker that consumed it, so only the total must balance.
        for (const auto& port : ports_) {
            while (!take(*port).empty()) {
            }
        }
        std::size_t free = 0;
        for (const auto& port : ports_) {
            free += port->free_packets();
        }
        EXPECT_EQ(free, ports_.size() * kPackets - gone_);
    }
    void open(std::uint16_t workers) {
        ports_.clear();
        ways_ = std::make_unique<HandOver>(Spread(workers, kPeers));
        for (std::uint16_t i = 0; i < workers; ++i) {
            ports_.push_back(std::make_unique<SteeringPort<TestPort>>(*ways_, i, kPackets, out_, in_[i]));
        }
    }

    /// Receives one burst and returns its packets' marks.
    static std::vector<std::uint32_t> take(SteeringPort<TestPort>& port, std::uint16_t most = 32) {
        std::array<Packet*, 32> packets{};
        std::vector<std::uint32_t> marks;
        for (std::uint16_t i = 0, count = port.rx_burst(packets.data(), most); i < count; ++i) {
            marks.push_back(mark_of(port.rx_frame(packets[i])));
            port.free(packets[i]);
        }
        return marks;
    }
    void arrive(std::size_t queue, PeerIndex peer, std::uint32_t mark, Type type = Type::data) {
        ASSERT_TRUE(in_[queue].try_push(steered_frame(type, static_cast<std::uint16_t>(2 * peer + mark % 2), mark)));
    }

    using Marks = std::vector<std::uint32_t>;
    Wire out_{4};
    std::array<Wire, 2> in_{Wire(4096), Wire(4096)};
    std::unique_ptr<HandOver> ways_;
    std::vector<std::unique_ptr<SteeringPort<TestPort>>> ports_;
    std::size_t gone_ = 0;  ///< packets lost with a port that a test destroyed
};

TEST_F(SteeringPortTest, SaysWhenAShortBurstHasLeftPacketsWaiting) {
    for (std::uint32_t mark = 0; mark < 40; ++mark) {
        arrive(0, static_cast<PeerIndex>(mark % 2), mark);
    }
    EXPECT_EQ(take(*ports_[0]).size(), 16U);
    EXPECT_TRUE(was_cut_short(*ports_[0])) << "8 are still in its queue";
    EXPECT_EQ(take(*ports_[0]).size(), 4U);
    EXPECT_FALSE(was_cut_short(*ports_[0]));

    EXPECT_EQ(take(*ports_[1]).size(), 16U);
    EXPECT_TRUE(was_cut_short(*ports_[1])) << "4 more have been handed over";
    EXPECT_EQ(take(*ports_[1]).size(), 4U);
    EXPECT_FALSE(was_cut_short(*ports_[1]));
}

TEST_F(SteeringPortTest, APacketReachesItsPeersWorkerFromAnyQueueAndInOrder) {
    for (std::uint32_t mark = 0; mark < 8; ++mark) {
        arrive(0, static_cast<PeerIndex>(mark % 4), mark);  // even peers on worker 0, odd on worker 1
    }
    EXPECT_EQ(take(*ports_[0]), (Marks{0, 2, 4, 6}));
    EXPECT_EQ(take(*ports_[1]), (Marks{1, 3, 5, 7}));
    EXPECT_EQ(ports_[0]->steering().from_queue, 8U);
    EXPECT_EQ(ports_[0]->steering().handed_over, 4U);
    EXPECT_EQ(ports_[1]->steering().from_queue, 0U);
}

TEST_F(SteeringPortTest, WhatIsForControlAndWhatNobodyOwnsStaysWhereItCame) {
    arrive(1, 0, 1, Type::hello);
    arrive(1, 0, 2, Type::hello_ack);
    arrive(1, 0, 3, Type::reset);
    arrive(1, kPeers, 4);  // a slot that does not exist
    arrive(1, 1000, 5);
    EXPECT_EQ(take(*ports_[1]), (Marks{1, 2, 3, 4, 5}));
    EXPECT_EQ(ports_[1]->steering().handed_over, 0U);
}

TEST_F(SteeringPortTest, APacketToAGroupReachesTheWorkerOfItsPublisher) {
    multicast::Sources sources(kPeers);
    sources.set(1, 11);
    sources.set(2, 22);
    ports_[0]->steer_groups_by(sources);
    for (const std::uint32_t source : {11U, 22U, 33U}) {
        ASSERT_TRUE(in_[0].try_push(steered_frame(Type::cast_data, 0, source, source)));
    }
    EXPECT_EQ(take(*ports_[0]), (Marks{22, 33}));
    EXPECT_EQ(take(*ports_[1]), (Marks{11}));
}

TEST_F(SteeringPortTest, NeitherTheDeviceNorTheOthersHaveToWaitForEver) {
    for (std::uint32_t mark = 0; mark < 64; ++mark) {
        arrive(0, 1, mark);        // for the other worker
        arrive(1, 1, 100 + mark);  // its own
    }
    while (ports_[0]->steering().from_queue < 64) {
        EXPECT_TRUE(take(*ports_[0]).empty());
    }
    const Marks both = take(*ports_[1]);
    ASSERT_EQ(both.size(), 32U);
    EXPECT_EQ(both.front(), 0U);
    EXPECT_EQ(both[15], 15U);
    EXPECT_EQ(both[16], 100U);
    EXPECT_EQ(both.back(), 115U);
}

TEST_F(SteeringPortTest, AWorkerThatDoesNotKeepUpLosesPacketsAndNobodyWaits) {
    const auto most = static_cast<std::uint32_t>(HandOver::kPacketsMost);
    for (std::uint32_t mark = 0; mark < most + 10; ++mark) {
        arrive(0, 1, mark);
    }
    while (ports_[0]->steering().from_queue < most + 10) {
        take(*ports_[0]);
    }
    EXPECT_EQ(ports_[0]->steering().refused, 10U);
    EXPECT_EQ(take(*ports_[1], 2), Marks{0});
}

TEST_F(SteeringPortTest, WithOneWorkerEverythingIsItsOwn) {
    open(1);
    for (PeerIndex peer = 0; peer < kPeers; ++peer) {
        arrive(0, peer, peer);
    }
    EXPECT_EQ(take(*ports_[0]), (Marks{0, 1, 2, 3}));
}

TEST_F(SteeringPortTest, WhatNobodyHasTakenGoesBackWithThePort) {
    arrive(0, 1, 1);
    EXPECT_TRUE(take(*ports_[0]).empty());
    EXPECT_FALSE(ways_->ring(0, 1).empty());
    ports_.pop_back();
    EXPECT_TRUE(ways_->ring(0, 1).empty());
    gone_ = 1;
}

}  // namespace
}  // namespace bowline::dataplane
