#include "engine/lifecycle/burst_sizing.hpp"

#include <gtest/gtest.h>

namespace bowline::engine {
namespace {

Config ingesting_on(const char* device) {
    Config config;
    config.device = device;
    config.mtu = 1500;
    config.ingests = {{.topic = "x", .format = "none", .lines = {"233.1.1.1:5000"}}};
    return config;
}

TEST(BurstSizing, OnlyLiveIngestsLengthenTheQueue) {
    for (const char* device :
         {"af_packet:a", "af_xdp:a,queue_count=1", "pci:3b:00.0", "bond:pci:3b:00.0+pci:3b:00.1"}) {
        Config config = ingesting_on(device);
        EXPECT_EQ(size_for_bursts(config, {})->rx_descriptors, kBurstPkts) << device;
        config.ingests.front().capture = "day.pcap";
        EXPECT_EQ(size_for_bursts(config, {})->rx_descriptors, 2048U) << device;
    }
}

TEST(BurstSizing, TheDefaultTakesNoMoreThanTheProcessCanHave) {
    Config config = ingesting_on("pci:3b:00.0");
    config.mode = Config::Mode::dedicated;
    const Sizing usual = *size_engine(config);
    for (const MemoryRoom& room :
         {MemoryRoom{.free_mb = 1}, MemoryRoom{.lockable_mb = usual.ordinary_memory_mb},
          MemoryRoom{.limits_address_space = true}, MemoryRoom{.uses_hugepages = true, .dpdk_mb = usual.memory_mb}}) {
        const Sizing sizing = *size_for_bursts(config, room);
        EXPECT_EQ(sizing.memory_mb, usual.memory_mb);
        EXPECT_EQ(sizing.all_pkts(), usual.all_pkts());
        EXPECT_NE(sizing.burst_shortage, "");
    }
    EXPECT_EQ(size_for_bursts(config, {.uses_hugepages = true, .dpdk_mb = usual.memory_mb + 64})->rx_descriptors,
              8192U);
    config.rx_descriptors = 16'384;
    EXPECT_EQ(size_for_bursts(config, {.free_mb = 1})->rx_descriptors, 16'384U);
}

TEST(BurstSizing, TheSettingMemoryLimitsOnlyADeviceThatNeedsIt) {
    Config config = ingesting_on("pci:3b:00.0");
    config.memory_mb = 64;
    EXPECT_EQ(size_for_bursts(config, {})->rx_descriptors, 2048U);
    config.device = "af_packet:a";
    EXPECT_EQ(size_for_bursts(config, {})->rx_descriptors, kBurstPkts);
}

}  // namespace
}  // namespace bowline::engine
