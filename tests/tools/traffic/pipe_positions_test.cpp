#include "tools/traffic/pipe_positions.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "os/descriptor.hpp"

namespace bowline::tools {
namespace {

/// A pipe with 40 messages of 1000 bytes in it.
class PipePositionsTest : public testing::Test {
protected:
    void SetUp() override {
        for (std::uint64_t number = 1; number <= 40; ++number, written += 1000) {
            positions.note(written, {{"feed", "md", 9, number}});
            ASSERT_EQ(::write(writer.get(), std::string(1000, 'm').data(), 1000), 1000);
        }
    }
    static std::array<int, 2> open_pipe() {
        std::array<int, 2> both{};
        EXPECT_EQ(::pipe2(both.data(), O_CLOEXEC | O_NONBLOCK), 0);
        return both;
    }
    /// The number with which the next run begins, or 0 if the positions stay.
    std::uint64_t next_after_reading(std::size_t bytes) {
        std::string taken(bytes, '\0');
        EXPECT_EQ(::read(reader.get(), taken.data(), bytes), std::ssize(taken));
        EXPECT_FALSE(positions.before_lost_output(written)) << "the reader may yet take the rest";
        reader = os::Descriptor();
        const auto earlier = positions.before_lost_output(written);
        return earlier ? earlier->at(0).next : 0;
    }

    std::array<int, 2> ends = open_pipe();
    os::Descriptor reader{ends[0]};
    os::Descriptor writer{ends[1]};
    PipePositions positions{writer.get()};
    std::uint64_t written = 0;
};

TEST_F(PipePositionsTest, AReaderThatTookLittleLeadsBackToTheStart) { EXPECT_EQ(next_after_reading(2000), 1U); }

TEST_F(PipePositionsTest, AMessageThatWasTakenInPartComesAgain) { EXPECT_EQ(next_after_reading(19'999), 16U); }

TEST_F(PipePositionsTest, WhatWasTakenUpToAMarkDoesNotComeAgain) { EXPECT_EQ(next_after_reading(20'000), 21U); }

TEST_F(PipePositionsTest, ATopicThatStartedLaterKeepsItsStart) {
    positions.add({{"feed", "md", 9, 30}, {"feed", "news", 7, 500}});
    reader = os::Descriptor();
    const auto earlier = positions.before_lost_output(written).value_or(std::vector<TopicPosition>());
    ASSERT_EQ(earlier.size(), 2U);
    EXPECT_EQ(earlier[0].next, 1U);
    EXPECT_EQ(earlier[1].next, 500U);
}

TEST_F(PipePositionsTest, AReaderThatTookAllChangesNothing) { EXPECT_EQ(next_after_reading(40'000), 0U); }

}  // namespace
}  // namespace bowline::tools
