#include "dataplane/dpdk/memif/memif_rings.hpp"

#include <array>
#include <cstring>

#include <gtest/gtest.h>
#include <rte_config.h>

namespace bowline::dataplane::dpdk {
namespace {

/// Two rings of eight slots, which fill whole cache lines of 128 bytes, and buffers behind them.
class MemifRingsTest : public testing::Test {
protected:
    static constexpr std::size_t kSlots = 8;
    static constexpr std::size_t kLine = RTE_CACHE_LINE_SIZE;
    static constexpr std::size_t kSecondRing = 2 * kLine + 16 * kSlots;

    MemifRingsTest() {
        store(0, std::uint32_t{0x3E31F20});
        store(kSecondRing, std::uint32_t{0x3E31F20});
    }
    template <typename Word>
    void store(std::size_t at, Word word) {
        std::memcpy(&region_.at(at), &word, sizeof word);
    }
    /// Makes this the next slot of the first ring.
    void describe(std::uint16_t tail, std::uint16_t region, std::uint32_t offset) {
        const std::size_t descriptor = 2 * kLine + 16 * (tail % kSlots);
        store(kLine, tail);
        store(descriptor + 2, region);
        store(descriptor + 8, offset);
    }

    alignas(4096) std::array<std::byte, 8192> region_{};
};

TEST_F(MemifRingsTest, TheNextBufferIsThatOfTheTail) {
    const MemifRings rings(region_, 0, kSecondRing, kSlots);
    ASSERT_TRUE(rings);
    describe(65'535, 0, 4096);
    EXPECT_EQ(rings.next_to_receive(), &region_[4096]);
    EXPECT_EQ(rings.next_to_transmit(), region_.data());
}

TEST_F(MemifRingsTest, NoDescriptorLeadsOutOfTheRegion) {
    const MemifRings rings(region_, kSecondRing, 0, kSlots);
    for (const std::uint32_t offset : {8191U, 8192U, UINT32_MAX}) {
        describe(1, 0, offset);
        EXPECT_EQ(rings.next_to_transmit(), nullptr) << offset;
        rings.touch_next();
    }
    describe(1, 1, 4096);
    EXPECT_EQ(rings.next_to_transmit(), nullptr) << "in another region";
}

TEST_F(MemifRingsTest, WhatIsNoRingIsNotTakenForOne) {
    EXPECT_FALSE(MemifRings(region_, 0, 1024, kSlots));
    EXPECT_FALSE(MemifRings(region_, 0, kSecondRing, 3));
    EXPECT_FALSE(MemifRings(region_, 0, kSecondRing, 512));
    EXPECT_FALSE(MemifRings({}, 0, kSecondRing, kSlots));
    EXPECT_EQ(MemifRings().next_to_receive(), nullptr);
}

}  // namespace
}  // namespace bowline::dataplane::dpdk
