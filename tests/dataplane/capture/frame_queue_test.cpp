#include "dataplane/capture/frame_queue.hpp"

#include <array>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace bowline::dataplane {
namespace {

/// Length and content follow from the number.
std::vector<std::byte> numbered_frame(std::uint64_t number) {
    std::vector<std::byte> frame(14 + number * 37 % 900, static_cast<std::byte>(number | 1U));
    return frame;
}

bool is_frame(const CapturedFrame& frame, std::uint64_t number) {
    return std::vector(frame.bytes.begin(), frame.bytes.end()) == numbered_frame(number);
}

TEST(FrameQueue, RefusesWhatDoesNotFitUntilTheReaderMakesRoom) {
    FrameQueue queue{LargeBuffer(4096)};
    const std::vector<std::byte> frame(992);  // a quarter, with its record
    EXPECT_FALSE(queue.front());
    EXPECT_FALSE(queue.try_push({std::vector<std::byte>(4096)}));
    for (int i = 0; i < 4; ++i) {
        EXPECT_TRUE(queue.try_push({frame}));
    }
    EXPECT_FALSE(queue.try_push({std::span(frame).first(1)}));
    ASSERT_TRUE(queue.front());
    queue.pop();
    EXPECT_TRUE(queue.try_push({frame}));
    EXPECT_FALSE(queue.try_push({frame}));
}

TEST(FrameQueue, KeepsEachWritersFramesWholeAndInOrderAroundItsEnd) {
    constexpr std::uint64_t kWriters = 3;
    constexpr std::uint64_t kEach = 1000;
    FrameQueue queue{LargeBuffer(1U << 16U)};
    std::vector<std::jthread> writers;
    for (std::uint64_t writer = 0; writer < kWriters; ++writer) {
        writers.emplace_back([&queue, writer](const std::stop_token& stop) {
            for (std::uint64_t number = writer; number < kWriters * kEach; number += kWriters) {
                while (!queue.try_push({numbered_frame(number), number, number % 2 == 0}) && !stop.stop_requested()) {
                    std::this_thread::yield();
                }
            }
        });
    }
    std::array<std::uint64_t, kWriters> next = {0, 1, 2};
    for (std::uint64_t read = 0; read < kWriters * kEach;) {
        const std::optional<CapturedFrame> frame = queue.front();
        if (!frame) {
            std::this_thread::yield();
            continue;
        }
        const std::uint64_t number = frame->unix_ns;
        ASSERT_EQ(number, std::exchange(next[number % kWriters], number + kWriters));
        ASSERT_TRUE(is_frame(*frame, number)) << number;
        ASSERT_EQ(frame->outgoing, number % 2 == 0);
        queue.pop();
        ++read;
    }
    EXPECT_FALSE(queue.front());
}

}  // namespace
}  // namespace bowline::dataplane
