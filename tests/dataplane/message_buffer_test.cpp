#include "dataplane/message_buffer.hpp"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <thread>

#include <gtest/gtest.h>

namespace bowline::dataplane {
namespace {

TEST(MessageBuffer, GivesItsPagesBackOnlyAfterAWholePeriodWithoutUse) {
    MessageBuffer buffer(100'000);
    buffer.take()[99'999] = std::byte{7};
    buffer.trim();
    buffer.trim();
    EXPECT_EQ(buffer.take()[99'999], std::byte{7});
    for (int period = 0; period < 3; ++period) {
        buffer.put_back();
        buffer.trim();
        EXPECT_EQ(buffer.take()[99'999], std::byte{7});
    }
    buffer.put_back();
    buffer.trim();
    buffer.put_back();  // without a take(), that is no use
    buffer.trim();
    EXPECT_EQ(buffer.take()[99'999], std::byte{0});
}

TEST(MessageBuffer, KeepsAMessageWhileAnotherThreadTrims) {
    constexpr std::uint32_t kBytes = 3 * 4096;
    MessageBuffer buffer(kBytes);
    std::atomic<int> trims{0};
    const std::jthread trimmer([&] {
        for (; trims < 200'000; ++trims) {
            buffer.trim();
        }
    });
    do {
        std::byte* const bytes = buffer.take();
        std::fill_n(bytes, kBytes, std::byte{1});
        ASSERT_EQ(std::count(bytes, bytes + kBytes, std::byte{1}), kBytes);
        buffer.put_back();
        std::this_thread::yield();
    } while (trims < 200'000);
}

}  // namespace
}  // namespace bowline::dataplane
