#include "dataplane/pool/pool_cache.hpp"

#include <algorithm>
#include <atomic>
#include <cstring>
#include <memory>
#include <set>
#include <stop_token>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

namespace bowline::dataplane {
namespace {

constexpr std::uint32_t kPoolPackets = 1000;

std::unique_ptr<PacketPool> plain_pool(std::uint16_t caches) { return *PacketPool::make(kPoolPackets, 2048, caches); }

std::vector<Packet*> take_everything(PoolCache& cache) {
    std::vector<Packet*> all;
    while (Packet* const packet = cache.alloc()) {
        all.push_back(packet);
    }
    return all;
}

TEST(PoolCache, TouchesOnlyAsManyPacketsAsWereEverOutAtOnce) {
    const auto pool = plain_pool(1);
    PoolCache cache(*pool);
    EXPECT_EQ(pool->touched(), 0U);
    for (int round = 0; round < 10; ++round) {
        std::vector<Packet*> out(300);
        std::ranges::generate(out, [&] { return cache.alloc(); });
        cache.free_bulk(out.data(), 300);
    }
    EXPECT_EQ(pool->touched(), 300U);
}

/// Fills the packets, and returns how many of them had lost what an earlier call wrote.
std::size_t count_wiped_and_fill(const std::vector<Packet*>& packets) {
    std::size_t wiped = 0;
    for (Packet* const packet : packets) {
        wiped += PoolCache::payload(packet)[1000] == std::byte{0} ? 1U : 0U;
        std::memset(PoolCache::payload(packet), 1, 1024);
    }
    return wiped;
}

TEST(PoolCache, TheFreePacketsOfAnIdlePoolGiveBackTheirPagesAndAreUsedAgain) {
    const auto pool = plain_pool(1);
    PoolCache cache(*pool);
    const std::vector<Packet*> held = {cache.alloc(), cache.alloc(), cache.alloc()};
    count_wiped_and_fill(held);
    std::vector<Packet*> all = take_everything(cache);
    const std::set<Packet*> before(all.begin(), all.end());
    count_wiped_and_fill(all);
    for (const int trims : {1, 1, 2, 2}) {
        cache.free_bulk(all.data(), static_cast<std::uint32_t>(all.size()));
        for (int i = 0; i < trims; ++i) {
            pool->trim();
        }
        all = take_everything(cache);
        ASSERT_EQ(all.size(), before.size());
        EXPECT_EQ(std::set<Packet*>(all.begin(), all.end()), before);
        EXPECT_TRUE(std::ranges::all_of(all, PoolCache::exclusive));
        const std::size_t wiped = count_wiped_and_fill(all);
        // The cache keeps some, and their neighbours share pages with them.
        EXPECT_TRUE(trims == 1 ? wiped == 0 : wiped > 2 * all.size() / 3) << wiped << " after " << trims;
    }
    EXPECT_EQ(count_wiped_and_fill(held), 0U);
}

TEST(PoolCache, LacksNoPacketAndLosesNoContentWhileAnotherThreadTrims) {
    const auto pool = plain_pool(1);
    const std::jthread trimmer([&](const std::stop_token& stop) {
        while (!stop.stop_requested()) {
            pool->trim();
        }
    });
    PoolCache cache(*pool);
    for (int round = 0; round < 100; ++round) {
        std::vector<Packet*> all = take_everything(cache);
        ASSERT_EQ(all.size(), kPoolPackets + PacketPool::kCachePackets);
        count_wiped_and_fill(all);
        ASSERT_EQ(count_wiped_and_fill(all), 0U);
        cache.free_bulk(all.data(), static_cast<std::uint32_t>(all.size()));
    }
}

TEST(PoolCache, GetsAllThePoolsPacketsWhileAnotherCacheIsFull) {
    const auto pool = plain_pool(2);
    PoolCache idle(*pool);
    std::vector<Packet*> all = take_everything(idle);
    idle.free_bulk(all.data(), static_cast<std::uint32_t>(all.size()));
    PoolCache busy(*pool);
    all = take_everything(busy);
    EXPECT_GE(all.size(), kPoolPackets);
    EXPECT_EQ(std::set(all.begin(), all.end()).size(), all.size());
    EXPECT_EQ(busy.counters().alloc_failed.get(), 1U);
}

TEST(PoolCache, KeepsAPacketUntilItsLastReferenceGoes) {
    const auto pool = plain_pool(1);
    PoolCache cache(*pool);
    Packet* const held = take_everything(cache).front();
    PoolCache::ref(held);
    EXPECT_FALSE(PoolCache::exclusive(held));
    cache.free(held);
    EXPECT_EQ(cache.alloc(), nullptr);
    pool->release(held);
    EXPECT_EQ(cache.alloc(), held);
    EXPECT_TRUE(PoolCache::exclusive(held));
}

TEST(PoolCache, ThreadsNeitherShareNorLoseAPacket) {
    const auto pool = plain_pool(3);
    std::atomic<int> overwritten{0};
    std::vector<std::jthread> threads;
    for (int number = 1; number <= 3; ++number) {
        threads.emplace_back([&, number] {
            PoolCache cache(*pool);
            std::vector<Packet*> out(250);
            for (int round = 0; round < 200; ++round) {
                for (Packet*& packet : out) {
                    packet = cache.alloc();
                    std::memset(PoolCache::payload(packet), number, 8);
                }
                for (Packet* const packet : out) {
                    overwritten += static_cast<int>(*PoolCache::payload(packet)) != number ? 1 : 0;
                    round % 4 == 0 ? pool->release(packet) : cache.free(packet);
                }
            }
        });
    }
    threads.clear();
    EXPECT_EQ(overwritten, 0);
    PoolCache cache(*pool);
    EXPECT_EQ(take_everything(cache).size(), kPoolPackets + 3 * PacketPool::kCachePackets);
}

}  // namespace
}  // namespace bowline::dataplane
