#include "dataplane/dpdk/pool/lazy_pool.hpp"

#include <algorithm>
#include <cstring>
#include <fstream>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <rte_malloc.h>
#include <rte_mbuf.h>
#include <rte_mempool.h>

#include "tests/dataplane/dpdk/eal_fixture.hpp"

namespace bowline::dataplane::dpdk {
namespace {

/// Of all kinds but files: DPDK's own memory counts as shared.
std::int64_t resident_mib() {
    std::ifstream status("/proc/self/status");
    std::int64_t sum = 0;
    for (std::string word; status >> word;) {
        if (std::int64_t kib = 0; (word == "RssAnon:" || word == "RssShmem:") && status >> kib) {
            sum += kib;
        }
    }
    return sum >> 10;
}

TEST(LazyPool, MemoryFollowsThePacketsInUseAtOnceAndGoesWithTheDevice) {
    ASSERT_TRUE(test_eal());
    DeviceOptions options = small_device();
    options.pool_packets = 400'000;  // a gigabyte
    const std::int64_t before = resident_mib();
    std::unique_ptr<Device> device = open_device("null", options);
    ASSERT_NE(device, nullptr);
    EXPECT_LE(resident_mib() - before, 4);
    std::vector<rte_mbuf*> packets(10'000);  // 23 MiB
    for (int round = 0; round < 20; ++round) {
        ASSERT_EQ(rte_pktmbuf_alloc_bulk(device->pool(), packets.data(), 10'000), 0);
        std::ranges::for_each(packets, [](rte_mbuf* packet) { std::memset(packet->buf_addr, 1, packet->buf_len); });
        rte_pktmbuf_free_bulk(packets.data(), 10'000);
    }
    EXPECT_GE(resident_mib() - before, 20);
    EXPECT_LE(resident_mib() - before, 34);
    device.reset();
    EXPECT_LE(resident_mib() - before, 4);
}

TEST(LazyPool, TheFirstPacketsLieInDpdksMemoryAndAllCanBeHad) {
    ASSERT_TRUE(test_eal() && can_make_lazy_pools());
    const auto dpdk_bytes_taken = [] {
        rte_malloc_socket_stats heap{};
        rte_malloc_get_socket_stats(rte_socket_id_by_idx(0), &heap);
        return heap.heap_allocsz_bytes;
    };
    const std::size_t before = dpdk_bytes_taken();
    rte_mempool* const pool = make_lazy_pool("tiers", 100, 2048, 0, 100'000);
    ASSERT_NE(pool, nullptr);
    std::vector<rte_mbuf*> packets(101);
    ASSERT_EQ(rte_pktmbuf_alloc_bulk(pool, packets.data(), 60), 0);
    constexpr std::size_t kPacketBytes = 2304 + RTE_CACHE_LINE_SIZE;
    for (std::size_t i = 0; i < 60; ++i) {
        EXPECT_EQ(rte_mem_virt2memseg_list(packets[i]) != nullptr, i < 100'000 / kPacketBytes) << i;
    }
    rte_pktmbuf_free_bulk(packets.data(), 60);

    EXPECT_NE(rte_pktmbuf_alloc_bulk(pool, packets.data(), 101), 0);
    EXPECT_EQ(rte_mempool_avail_count(pool), 100U);
    ASSERT_EQ(rte_pktmbuf_alloc_bulk(pool, packets.data(), 100), 0) << "old and new ones together";
    EXPECT_EQ(std::set(packets.begin(), packets.end() - 1).size(), 100U);
    EXPECT_EQ(rte_pktmbuf_alloc(pool), nullptr);
    rte_mempool_free(pool);
    EXPECT_EQ(dpdk_bytes_taken(), before);
}

}  // namespace
}  // namespace bowline::dataplane::dpdk
