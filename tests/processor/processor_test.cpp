#include "processor/processor.hpp"

#include <array>
#include <bit>

#include <gtest/gtest.h>

#include "os/clock_calibration.hpp"

namespace bowline::processor {
namespace {

portable::Vector bytes_of(Vector vector) { return std::bit_cast<portable::Vector>(vector); }

TEST(Processor, VectorsGiveThePortableBytes) {
    std::uint32_t state = 1;
    const auto next = [&] { return state = state * 1'664'525U + 1'013'904'223U; };
    alignas(16) std::array<std::byte, 48> memory{};
    for (std::size_t round = 0; round < 1000; ++round) {
        for (std::byte& byte : memory) {
            byte = static_cast<std::byte>(next() >> 24U & (round % 3 == 0 ? 0xFFU : 0x81U));  // so that some are equal
        }
        const Vector a = load_aligned_vector(memory.data());
        const Vector b = load_vector(&memory[round % 32]);
        ASSERT_EQ(bytes_of(a), portable::load_aligned_vector(memory.data()));
        ASSERT_EQ(bytes_of(b), portable::load_vector(&memory[round % 32]));
        ASSERT_EQ(bytes_of(bit_and(a, b)), portable::bit_and(bytes_of(a), bytes_of(b)));
        ASSERT_EQ(bytes_of(equal_bytes(a, b)), portable::equal_bytes(bytes_of(a), bytes_of(b)));
        const std::array words{next(), next(), next(), next()};
        ASSERT_EQ(bytes_of(vector_of(words[0], words[1], words[2], words[3])),
                  portable::vector_of(words[0], words[1], words[2], words[3]));
    }
}

TEST(Processor, OnlySixteenSetBytesAreAllSet) {
    for (unsigned set = 0; set <= 0xFFFF; ++set) {
        std::array<std::byte, 16> bytes{};
        for (std::size_t i = 0; i < bytes.size(); ++i) {
            bytes[i] = (set >> i & 1U) != 0 ? std::byte{0xFF} : std::byte{0};
        }
        ASSERT_EQ(are_all_set(load_vector(bytes.data())), set == 0xFFFF);
        ASSERT_EQ(portable::are_all_set(portable::load_vector(bytes.data())), set == 0xFFFF);
    }
}

TEST(Processor, RoughCyclesDoNotFollowTheRateOfTheCounter) {
    const double ns = os::measure_ns_per_tick([] { return read_rough_cycles(); }, portable::read_counter, 1'000'000);
    EXPECT_GT(ns, 0.15);
    EXPECT_LT(ns, 1.5);
}

TEST(Processor, BytesAreAddedAndRewritten) {
    unsigned char byte = 200;
    rewrite_byte(byte);
    std::uint8_t sum = 0;
    add_byte(sum, std::bit_cast<std::uintptr_t>(&byte));
    portable::add_byte(sum, std::bit_cast<std::uintptr_t>(&byte));
    EXPECT_EQ(sum, 144);
}

template <std::size_t kBytes>
[[gnu::noinline]] std::uintptr_t call_frame_with_locals() {
    std::array<char, kBytes> locals{};
    asm volatile("" : : "r"(locals.data()) : "memory");
    return std::bit_cast<std::uintptr_t>(BOWLINE_CALL_FRAME());
}

TEST(Processor, TheCallFrameDoesNotDependOnTheFunctionCalled) {
    const std::uintptr_t small = call_frame_with_locals<8>();
    const std::uintptr_t large = call_frame_with_locals<2000>();
    EXPECT_EQ(small, large);
}

}  // namespace
}  // namespace bowline::processor
