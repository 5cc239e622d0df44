#include "topics/replicas/submit/backlog.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

#include <gtest/gtest.h>

#include "dataplane/large_buffer.hpp"

namespace bowline::topics::replicas {
namespace {

/// The stamp of each message is ten times its number.
class BacklogTest : public testing::Test {
public:
    static constexpr dataplane::topics::LogShape kShape{.history_bytes = 64U << 10U};

    void submit(std::size_t messages, std::size_t length = 8) {
        const auto word = protocol::topics::RecordWord::of(length, false, true);
        for (; messages != 0; --messages) {
            if (!log.writer.has_room(word)) {
                log.writer.begin_segment();
            }
            protocol::wire::store_le64(log.writer.message_of(word) + length, 10 * log.writer.next_number());
            log.writer.commit(word);
        }
    }
    std::uint64_t first_above(std::uint64_t from, std::uint64_t most) {
        return backlog.pass_while(from, [most](std::uint64_t stamp) { return stamp <= most; });
    }
    std::string wanted(std::uint64_t from, std::uint64_t expired_ns = 0, std::size_t ranges_max = 0) {
        const Backlog::Wanted it = backlog.wanted(from, expired_ns, ranges_max);
        return std::to_string(it.first) + ".." + (it.end != 0 ? std::to_string(it.end) : "") +
               (it.has_expired ? " expired" : "");
    }

    dataplane::LargeBuffer memory{kShape.bytes()};
    Topic log{0, 0, "orders", {.shape = kShape, .hold_for = {}, .has_timestamps = true}, memory.bytes(), 7, {}};
    Backlog backlog{log};
};

// Guards R43.
TEST_F(BacklogTest, FindsTheFirstHigherStampFromAnyNumber) {
    EXPECT_EQ(first_above(1, 50), 1U);
    submit(9);
    EXPECT_EQ(first_above(1, 29), 3U);
    EXPECT_EQ(first_above(3, 30), 4U);
    EXPECT_EQ(first_above(2, 5), 2U);
    EXPECT_EQ(first_above(8, 30), 8U);
    EXPECT_EQ(first_above(8, 1000), 10U);
}

TEST_F(BacklogTest, GoesOnFromTheEndOfASegmentThatHasBeenUsedAgain) {
    submit(1, 900);
    EXPECT_EQ(first_above(1, 10), 2U);
    submit(dataplane::topics::kSegments, 900);
    ASSERT_EQ(log.writer.view().oldest_number(), 2U);
    EXPECT_EQ(first_above(2, 500), 51U);
}

// Guards R42.
TEST_F(BacklogTest, ALeaderGetsWhatLiesBetweenTheWithdrawnRanges) {
    backlog.withdraw(3, 6);
    backlog.withdraw(3, 4);
    backlog.withdraw(4, 5);
    backlog.withdraw(7, 8);
    EXPECT_EQ(wanted(1), "1..3");
    backlog.withdraw(11, 12);
    EXPECT_EQ(wanted(3), "9..11");
    EXPECT_EQ(wanted(15), "15..");
}

// Guards R42.
TEST_F(BacklogTest, PassesExpiredAndWithdrawnMessagesInTurn) {
    submit(9);
    backlog.withdraw(1, 2);
    backlog.withdraw(5, 6);
    backlog.withdraw(9, 9);
    EXPECT_EQ(wanted(1, 20), "3..5");
    EXPECT_EQ(wanted(3, 40), "7..9 expired");
    EXPECT_EQ(wanted(7, 1000), "10.. expired");
}

// Guards R42.
TEST_F(BacklogTest, WhatOneLeaderWasToSkipStaysWithdrawnForTheNext) {
    for (const std::uint64_t number : {2U, 3U, 5U, 7U}) {
        backlog.withdraw(number, number);
    }
    EXPECT_EQ(wanted(1, 0, 2), "1..7");
    EXPECT_EQ(backlog.skipped(), (Backlog::Ranges{{2, 3}, {5, 5}}));
    EXPECT_FALSE(backlog.take_skipped(1));
    EXPECT_TRUE(backlog.take_skipped(2));
    EXPECT_EQ(wanted(4), "4..5");
}

}  // namespace
}  // namespace bowline::topics::replicas
