#include "dataplane/pool_shares.hpp"

#include <algorithm>
#include <bit>

#include <gtest/gtest.h>

namespace bowline::dataplane {
namespace {

PoolDemand demand_of(std::uint32_t peers, std::uint32_t pool_pkts) {
    return {.peers = peers, .window_pkts = 1024, .send_queue_pkts = 1024, .held_max = 256, .pool_pkts = pool_pkts};
}

TEST(PoolShares, HoldForEverythingThatIsPromised) {
    for (const std::uint32_t peers : {1U, 2U, 7U, 8U, 9U, 20U, 33U, 100U, 1000U, 4096U}) {
        for (const std::uint32_t pool : {0U, 30'000U, 60'000U, 1'000'000U}) {
            const PoolDemand demand = demand_of(peers, pool);
            const PoolShares shares = share_pool(demand);
            ASSERT_TRUE(shares.fits()) << peers << " peers, pool " << pool;
            EXPECT_LT(demand.held_max + shares.data_pkts_max + shares.received_pkts_max, shares.pool_pkts);
            // This many peers can fill their rings, windows and queues at once, plus one packet each.
            const std::uint32_t unshared = std::min(peers, 8U);
            EXPECT_LE(unshared * (shares.window_pkts + shares.send_queue_pkts + 1), shares.data_pkts_max);
            EXPECT_LE(unshared * shares.window_pkts, shares.received_pkts_max);
            // Every peer gets at least a few packets.
            EXPECT_GE(shares.data_pkts_max, 4 * peers);
            EXPECT_GE(shares.received_pkts_max, 2 * peers);
            EXPECT_GE(shares.window_pkts, 2U);
            EXPECT_TRUE(std::has_single_bit(shares.window_pkts));
            EXPECT_GE(shares.send_queue_pkts, 1U);
        }
    }
}

TEST(PoolShares, ThePoolGrowsWithPeersWhereItMayDecide) {
    const PoolShares shares = share_pool(demand_of(32'767, 0));
    ASSERT_TRUE(shares.fits());
    EXPECT_GE(shares.data_pkts_max, 4U * 32'767);
    EXPECT_GE(shares.received_pkts_max, 2U * 32'767);
}

TEST(PoolShares, TheMemoryOfJumboPacketsDependsOnThePageSize) {
    EXPECT_EQ(packet_memory_bytes(6, 9018, false, 4096), 72U << 10U);
    EXPECT_EQ(packet_memory_bytes(6, 9018, false, 16'384), 96U << 10U);
    EXPECT_EQ(packet_memory_bytes(6, 9018, false, 65'536), 64U << 10U);
}

TEST(PoolShares, DoNotFitWhereAPeerWouldHaveNone) {
    const PoolShares shares = share_pool(demand_of(100, 1500));
    EXPECT_FALSE(shares.fits());
    EXPECT_TRUE(share_pool(demand_of(100, shares.least_pkts)).fits());
    EXPECT_FALSE(share_pool(demand_of(100, shares.least_pkts - 1)).fits());
}

}  // namespace
}  // namespace bowline::dataplane
