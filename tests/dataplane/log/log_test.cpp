// LogWriter, LogReader and LogCursor on one thread.
#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <span>
#include <tuple>
#include <vector>

#include <gtest/gtest.h>

#include "dataplane/log/cursor.hpp"
#include "dataplane/log/layout.hpp"
#include "dataplane/log/reader.hpp"
#include "dataplane/log/writer.hpp"
#include "os/pages.hpp"
#include "protocol/random.hpp"

namespace bowline::dataplane {
namespace {

/// Record `number` is full of that number.
class Log : public testing::Test {
protected:
    static constexpr std::uint32_t kLongest = 16U << 10U;  ///< a segment has room for one

    struct Follower {
        LogReader reader;
        std::uint64_t next = 0;
    };

    Log() { writer.attach(memory); }

    /// False if the log is full.
    bool append(std::uint32_t length) {
        if (!writer.fits(length) && !writer.next_segment(budget)) {
            return false;
        }
        std::memset(writer.content(), static_cast<std::uint8_t>(lengths.size()), length);
        writer.publish(RecordKind::data, length);
        lengths.push_back(length);
        writer.check_invariants();
        return true;
    }
    /// Returns the number of records.
    std::uint32_t fill() {
        std::uint32_t count = 0;
        for (; append(kLongest); ++count) {
        }
        return count;
    }
    void read(Follower& follower, std::uint64_t most = UINT64_MAX) const {
        LogReader& reader = follower.reader;
        while (most > 0 && reader.has_record()) {
            const RecordWord word = reader.peek();
            if (word.kind() == RecordKind::jump) {
                ASSERT_TRUE(reader.jump(word));
                continue;
            }
            ASSERT_TRUE(word.kind() == RecordKind::data && reader.fits(word));
            ASSERT_EQ(word.length(), lengths.at(follower.next));
            const std::vector<std::uint8_t> expected(word.length() + 1, static_cast<std::uint8_t>(follower.next));
            ASSERT_EQ(std::memcmp(reader.content(), expected.data(), word.length()), 0) << follower.next;
            ASSERT_EQ(writer.position_of(reader.content()), reader.position());
            reader.pass(word);
            ++follower.next;
            --most;
        }
    }
    void catch_up() {
        read(first);
        EXPECT_EQ(first.next, lengths.size());
        writer.reclaim(first.reader.position());
    }
    /// Returns the number of segments.
    std::uint32_t return_pages() {
        std::uint32_t count = 0;
        writer.return_pages([&](std::byte* start, std::size_t bytes) {
            std::memset(start, 0, bytes);
            count += static_cast<std::uint32_t>(bytes / kSegmentBytes);
        });
        return count;
    }

    struct alignas(65'536) Memory : std::array<std::byte, kLogBytes> {};
    std::unique_ptr<Memory> storage = std::make_unique<Memory>();
    std::byte* memory = storage->data();
    LogWriter writer;
    std::uint32_t budget = kSegments;
    std::vector<std::uint32_t> lengths;
    Follower first{LogReader(memory)};
};

TEST_F(Log, ARecordIsThereOnceItIsPublished) {
    EXPECT_FALSE(LogReader().has_record());
    std::memset(writer.content(), 0xFF, 300);
    EXPECT_FALSE(first.reader.has_record());
    for (const std::uint32_t length : {0U, 1U, 120U, 121U}) {
        ASSERT_TRUE(append(length));
    }
    EXPECT_EQ(writer.backlog_bytes(), 5 * kRecordAlignment);
    Follower closed = first;
    closed.reader.close();
    EXPECT_FALSE(closed.reader.has_record());
    catch_up();
    EXPECT_EQ(writer.backlog_bytes(), 0U);
}

TEST_F(Log, AReaderCanWaitElsewhereForALogToBegin) {
    alignas(kRecordAlignment) std::atomic<std::uint64_t> start{0};
    first.reader = LogReader(memory, start);
    ASSERT_TRUE(append(1));
    EXPECT_FALSE(first.reader.has_record());
    EXPECT_FALSE(first.reader.fits(RecordWord::make(first.reader.position(), RecordKind::data, 0)));
    start = kLogStart.value;
    catch_up();
}

TEST_F(Log, AFullSegmentStillHasRoomForItsJump) {
    ASSERT_TRUE(append(kSegmentRoom - kRecordWordBytes));
    EXPECT_FALSE(writer.fits(0));
    ASSERT_TRUE(append(0));
    EXPECT_EQ(writer.head().offset, kSegmentBytes + kRecordAlignment);
    catch_up();
}

TEST_F(Log, ManyReadersEachGetEverythingAtTheirOwnPace) {
    protocol::Random random(1);
    std::vector<Follower> followers(4, first);
    std::uint32_t refusals = 0;
    for (int round = 1; round <= 3000; ++round) {
        for (std::uint64_t count = random.below(8); count > 0; --count) {
            refusals += append(static_cast<std::uint32_t>(random.below(round % 4 == 0 ? kLongest : 300))) ? 0U : 1U;
        }
        if (round % 700 == 0) {
            followers.push_back({LogReader(memory, writer.head()), lengths.size()});
        }
        std::uint32_t slowest = UINT32_MAX;
        for (std::size_t i = 0; i < followers.size(); ++i) {
            const bool is_away = i == 0 && round % 1000 < 500;
            ASSERT_NO_FATAL_FAILURE(read(followers[i], is_away ? 0 : random.below(30 - 3 * i)));
            ASSERT_TRUE(writer.holds(followers[i].reader.position()));
            slowest = std::min(slowest, followers[i].reader.position() - writer.tail());
        }
        writer.reclaim(writer.tail() + slowest);
        ASSERT_TRUE(writer.is_sound());
        if (round % 20 == 0) {
            writer.trim(budget);
        } else if (round % 7 == 0) {
            return_pages();
        }
    }
    EXPECT_GT(refusals, 0U) << "the slowest reader has never held the writer up";
    for (Follower& follower : followers) {
        read(follower);
        EXPECT_EQ(follower.next, lengths.size());
    }
    writer.leave(budget);
    EXPECT_EQ(budget, kSegments);
}

TEST_F(Log, WithoutABacklogItNeedsTwoSegmentsAndNoBudget) {
    budget = 0;
    for (int i = 0; i < 200; ++i) {
        ASSERT_TRUE(append(i % 3 == 0 ? kLongest : 1000));
        catch_up();
    }
    EXPECT_EQ(writer.kept_segments(), 2U);
    const std::span rest = std::span(*storage).subspan(2 * kSegmentBytes);
    EXPECT_EQ(std::ranges::count(rest, std::byte{0}), std::ssize(rest));
}

TEST_F(Log, ItGrowsBySegmentsAsFarAsBudgetAndSizeAllow) {
    budget = 3;
    EXPECT_EQ(fill(), 5U);
    EXPECT_EQ(budget, 0U);
    budget = 100;
    EXPECT_EQ(fill(), kSegments - 5);
    EXPECT_EQ(budget, 41U);

    read(first, 1);
    writer.reclaim(first.reader.position());
    EXPECT_EQ(fill(), 0U) << "the reader has yet to see the jump";
    read(first, 1);
    writer.reclaim(first.reader.position());
    EXPECT_EQ(fill(), 1U);
    catch_up();
    writer.leave(budget);
    EXPECT_EQ(budget, 103U);
}

TEST_F(Log, TrimGivesUpWhatHasNotBeenUsedSinceTheLastTime) {
    budget = 8;
    ASSERT_EQ(fill(), 10U);
    writer.trim(budget);
    writer.trim(budget);
    EXPECT_EQ(return_pages(), 0U) << "all is unread";
    catch_up();
    writer.trim(budget);
    EXPECT_EQ(std::tuple(writer.kept_segments(), budget, return_pages()), std::tuple(10U, 0U, 0U));
    writer.trim(budget);
    EXPECT_EQ(std::tuple(writer.kept_segments(), budget, return_pages()), std::tuple(1U, 8U, 9U));
    EXPECT_EQ(return_pages(), 0U);
    EXPECT_EQ(fill(), 9U);
    catch_up();
}

class LogOnPages : public Log, public testing::WithParamInterface<std::pair<std::size_t, std::size_t>> {};

TEST_P(LogOnPages, OnlyThePagesWithinUnusedSegmentsAreReturned) {
    const std::size_t page_bytes = GetParam().first << 10U;
    budget = 20;
    ASSERT_EQ(fill(), 22U);
    catch_up();
    writer.trim(budget);
    writer.trim(budget);
    ASSERT_TRUE(append(100) && append(kLongest));  // in the segments 21 and 0, so the 400 KiB between them are unused
    std::size_t returned = 0;
    writer.return_pages([&](std::byte* start, std::size_t bytes) {
        const std::span<std::byte> pages = os::whole_pages({start, bytes}, page_bytes);
        EXPECT_EQ(static_cast<std::size_t>(pages.data() - memory) % page_bytes, 0U);
        std::memset(pages.data(), 0, pages.size());
        returned += pages.size();
    });
    EXPECT_EQ(returned, GetParam().second << 10U);
    catch_up();
}

INSTANTIATE_TEST_SUITE_P(KiB, LogOnPages,
                         testing::Values(std::pair(4U, 400U), std::pair(16U, 384U), std::pair(64U, 320U)));

TEST_F(Log, ASegmentIsEitherTakenBackOrReturnedNeverBoth) {
    budget = 2;
    ASSERT_EQ(fill(), 4U);
    catch_up();
    writer.trim(budget);
    writer.trim(budget);
    ASSERT_TRUE(append(kLongest));
    EXPECT_EQ(writer.head().offset / kSegmentBytes, 0U);
    std::vector<std::ptrdiff_t> returned;
    writer.return_pages([&](std::byte* start, std::size_t bytes) {
        returned.push_back((start - memory) / kSegmentBytes);
        EXPECT_TRUE(append(kLongest));  // as on another thread
        std::memset(start, 0, bytes);
    });
    EXPECT_EQ(returned, std::vector<std::ptrdiff_t>{1});
    catch_up();
}

TEST_F(Log, PositionsWrapAtAnyPlace) {
    while (writer.head().position != 0) {
        ASSERT_TRUE(append(1));
    }
    catch_up();
    EXPECT_FALSE(first.reader.has_record()) << "fresh zeros are not the word of position 0";
    // A whole lap of positions, in which nobody touches the content.
    std::uint64_t bytes = 0;
    for (LogReader& reader = first.reader; bytes < (std::uint64_t{1} << 32U) + kLogBytes;) {
        const LogPosition before = reader.position();
        ASSERT_TRUE(writer.next_segment(budget));
        ASSERT_TRUE(reader.has_record() && reader.jump(reader.peek()) && !reader.has_record());
        writer.publish(RecordKind::data, kSegmentRoom - kRecordWordBytes);
        ASSERT_TRUE(reader.has_record());
        reader.pass(reader.peek());
        writer.reclaim(reader.position());
        bytes += reader.position() - before;
    }
    ASSERT_TRUE(append(100));
    catch_up();
}

TEST_F(Log, OnlyPositionsFromTailToHeadAreHeld) {
    ASSERT_TRUE(append(1) && append(kLongest));  // across the wrap
    writer.reclaim(kFirstLogPosition + kRecordAlignment);
    const LogPosition head = writer.head().position;
    EXPECT_TRUE(writer.holds(writer.tail()) && writer.holds(0) && writer.holds(head));
    for (const LogPosition other : {kFirstLogPosition, head + kRecordAlignment, head - 1, head + (1U << 31U)}) {
        EXPECT_FALSE(writer.holds(other)) << other;
    }
}

TEST_F(Log, StaleBytesThatLookLikeTheNextWordAreNoRecord) {
    // What a longer message of an earlier lap may have left, or an abandoned claim.
    const LogPosition behind = kFirstLogPosition + kRecordAlignment;
    RecordWord::make(behind, RecordKind::data, 7).store(memory + kRecordAlignment);
    ASSERT_TRUE(append(1));
    catch_up();
    EXPECT_EQ(first.reader.position(), behind);

    RecordWord::make(behind + kRecordAlignment, RecordKind::data, 7).store(memory + kSegmentBytes);
    ASSERT_TRUE(writer.next_segment(budget));
    catch_up();
    EXPECT_EQ(first.reader.position(), behind + kRecordAlignment);
}

TEST_F(Log, TheWriterNoticesAWipedWordAtWhichAReaderWouldWait) {
    ASSERT_TRUE(append(1) && append(1));
    RecordWord{0}.store(memory + kRecordAlignment);
    read(first);
    EXPECT_TRUE(writer.is_sound());
    writer.reclaim(first.reader.position());
    EXPECT_FALSE(writer.is_sound());
}

TEST_F(Log, NoWordLeadsAReaderOutOfTheLog) {
    constexpr std::uint32_t kLast = kLogBytes - kSegmentBytes;
    for (const std::uint32_t offset : {0U, kSegmentRoom, kLast, kLast + kSegmentRoom - 128, kLast + kSegmentRoom}) {
        const std::uint32_t left = kSegmentRoom - offset % kSegmentBytes;
        for (std::uint32_t length = 0; length <= UINT16_MAX; ++length) {
            LogReader reader(memory, {.offset = offset});
            const RecordWord word = RecordWord::make(reader.position(), RecordKind::data, length);
            ASSERT_EQ(reader.fits(word), kRecordWordBytes + length <= left) << offset << " " << length;
            ASSERT_EQ(reader.jump(word), length < kSegments);
            ASSERT_EQ(reader.content() - kRecordWordBytes - memory,
                      length < kSegments ? length * kSegmentBytes : offset);
        }
    }
}

TEST(LogCursor, StartsAsZerosAndKeepsEachValueApart) {
    LogCursor cursor{};
    const auto values = [&] {
        const LogCursor::View view = cursor.load();
        return std::array<std::uint64_t, 5>{view.conn_id, view.rcv_nxt, view.consumed, view.limit, view.handled};
    };
    EXPECT_EQ(values(), (std::array<std::uint64_t, 5>{}));
    cursor.admit(1, UINT32_MAX);
    EXPECT_EQ(values(), (std::array<std::uint64_t, 5>{1, UINT32_MAX, 0, 0, 0}));
    cursor.consume(kFirstLogPosition, 2);
    cursor.handle(UINT64_MAX);
    EXPECT_EQ(values(), (std::array<std::uint64_t, 5>{1, UINT32_MAX, kFirstLogPosition, 2, UINT64_MAX}));
}

}  // namespace
}  // namespace bowline::dataplane
