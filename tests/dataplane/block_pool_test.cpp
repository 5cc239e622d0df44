#include "dataplane/block_pool.hpp"

#include <array>
#include <cstddef>

#include <gtest/gtest.h>

namespace bowline::dataplane {
namespace {

TEST(BlockPool, ReusesAFreeBlockForItsOwnSizeOnly) {
    alignas(kCacheLine) std::array<std::byte, 1024> memory{};
    BlockPool pool(memory);
    EXPECT_EQ(pool.allocate(8), memory.data());
    EXPECT_EQ(pool.allocate(200), &memory[64]);
    EXPECT_EQ(pool.allocate(129), &memory[320]);
    pool.deallocate(&memory[64], 200);
    pool.deallocate(&memory[320], 129);
    EXPECT_EQ(pool.allocate(128), &memory[576]);
    EXPECT_EQ(pool.allocate(256), &memory[320]);
    EXPECT_EQ(pool.allocate(256), &memory[64]);
}

TEST(BlockPool, GoesToTheHeapForWhatDoesNotFit) {
    alignas(kCacheLine) std::array<std::byte, 128> memory{};
    BlockPool pool(memory);
    EXPECT_EQ(pool.allocate(64), memory.data());
    void* const outside = pool.allocate(65);
    EXPECT_NE(outside, &memory[64]);
    pool.deallocate(outside, 65);  // LeakSanitizer sees that it is freed
    EXPECT_EQ(pool.allocate(64), &memory[64]);
}

}  // namespace
}  // namespace bowline::dataplane
