#include "dataplane/topics/cursor.hpp"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <map>
#include <optional>
#include <span>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "dataplane/large_buffer.hpp"
#include "dataplane/topics/activity_ring.hpp"
#include "dataplane/topics/log_writer.hpp"
#include "protocol/random.hpp"

namespace bowline::dataplane::topics {
namespace {

using protocol::topics::Frame;
using protocol::topics::FrameKind;

constexpr LogShape kSmallLog{.history_bytes = 64U << 10U, .keys_max = 200, .keyed_message_max = 1000};

/// Each byte of a message is the low byte of its number.
struct NumberedLog {
    void add(std::size_t size, std::optional<std::uint64_t> key = {}) {
        const RecordWord word = RecordWord::of(size, key.has_value());
        if (!writer.has_room(word)) {
            writer.begin_segment();
        }
        std::memset(writer.message_of(word), static_cast<std::uint8_t>(writer.next_number()), size);
        key ? writer.commit_keyed(word, *key) : writer.commit(word);
    }

    LargeBuffer memory{kSmallLog.bytes()};
    TopicWriter writer{memory.bytes(), kSmallLog, 7};
};

/// Checks what a cursor packs, and notes the numbers.
struct NumberReader {
    void read(std::size_t capacity) {
        std::vector<std::byte> out(capacity);
        std::span<const std::byte> frames = std::span(out).first(cursor.pack(out, capacity));
        while (const std::optional<Frame> frame = protocol::topics::take_frame(frames)) {
            const std::uint64_t first = protocol::topics::DataPosition::decode(*frame).number;
            ASSERT_GE(first, next);
            next = first;
            if (frame->kind == FrameKind::records) {
                take(frame->bytes);
                continue;
            }
            const auto part = protocol::topics::PartFrame::decode(*frame);
            ASSERT_LE(part.offset, pieces.size());
            pieces.resize(part.offset);
            pieces.insert(pieces.end(), frame->bytes.begin(), frame->bytes.end());
            if (pieces.size() == part.record_size) {
                take(pieces);
            }
        }
        ASSERT_TRUE(frames.empty());
    }
    bool read_lone(std::size_t room = 1400) {
        std::vector<std::byte> out(room);
        const RacingReads racing;
        const RecordWord word = cursor.awaits_record() ? load_word(cursor.next_record()) : RecordWord();
        const bool is_taken = word.value != 0 && cursor.take_lone(cursor.next_record(), word, out);
        take(std::span(out).first(is_taken ? word.size() : 0));
        return is_taken;
    }
    std::uint64_t read_run(std::size_t room = 1400) {
        std::vector<std::byte> out(room);
        const auto [bytes, count] = cursor.take_run(out);
        take(std::span(out).first(bytes));
        return count;
    }
    void read_all(std::size_t capacity = 1400) {
        while (cursor.has_more() && !testing::Test::HasFailure()) {
            read(capacity);
        }
    }
    void take(std::span<const std::byte> records) {
        for (; !records.empty(); ++next) {
            const RecordWord word{protocol::wire::load_le32(records.data())};
            ASSERT_TRUE(word.is_record() && word.size() <= records.size());
            const auto message = records.subspan(word.message_offset(), word.length());
            ASSERT_EQ(std::ranges::count(message, static_cast<std::byte>(next)), word.length()) << next;
            if (word.is_keyed()) {
                newest[protocol::wire::load_le64(&records[RecordWord::kBytes])] = next;
            }
            numbers.push_back(next);
            records = records.subspan(word.size());
        }
    }

    TopicCursor cursor;
    std::uint64_t next = 1;
    std::vector<std::uint64_t> numbers = {};
    std::map<std::uint64_t, std::uint64_t> newest = {};
    std::vector<std::byte> pieces = {};
};

TEST(TopicCursor, GivesAnAppendedRecordThatIsOnlyItsWord) {
    NumberedLog log;
    NumberReader reader{TopicCursor(log.writer.view(), 0, {})};
    const RecordWord word = RecordWord::of(0, false);
    std::vector<std::byte> record(word.size());
    ASSERT_EQ(record.size(), RecordWord::kBytes);
    protocol::wire::store_le32(record.data(), word.value);
    log.add(1);
    log.writer.append(record, 1);
    log.add(1);
    reader.read_all();
    EXPECT_EQ(reader.numbers, (std::vector<std::uint64_t>{1, 2, 3}));
}

// Guards R15.
TEST(TopicCursor, GivesEverySizeWholeInPacketsOfAnySize) {
    for (const std::size_t capacity : {TopicCursor::kRoomMin, std::size_t{221}, std::size_t{9000}}) {
        NumberedLog log;
        NumberReader reader{TopicCursor(log.writer.view(), 0, {})};
        for (std::size_t size = 0; size <= kSmallLog.message_max(); ++size) {
            log.add(size, size % 2 == 0 && size <= 1000 ? std::optional(1) : std::nullopt);
            reader.read_all(capacity);
        }
        EXPECT_EQ(reader.numbers.size(), kSmallLog.message_max() + 1);
        EXPECT_EQ(reader.next, log.writer.next_number());
    }
}

// Guards R15.
TEST(TopicCursor, ShortCutTakesOnlyALoneRecordThatFitsAndIsStillThere) {
    NumberedLog log;
    NumberReader reader{TopicCursor(log.writer.view(), 0, {})};
    reader.read_all();
    EXPECT_FALSE(reader.read_lone());
    log.add(100, 7);
    EXPECT_FALSE(reader.read_lone(111));
    EXPECT_TRUE(reader.read_lone(112));
    EXPECT_EQ(reader.newest.at(7), 1U);
    log.add(0);
    log.add(400);
    EXPECT_FALSE(reader.read_lone());
    reader.read_all();
    log.add(400);
    reader.read(200);  // a part of it
    EXPECT_FALSE(reader.read_lone());
    log.add(400);  // two of these fill a segment
    reader.read_all();
    for (std::size_t i = 0; i <= 2 * kSegments; ++i) {
        log.add(400);  // the last one lies where the cursor stands
    }
    EXPECT_FALSE(reader.read_lone());
    EXPECT_EQ(reader.numbers, (std::vector<std::uint64_t>{1, 2, 3, 4, 5}));
}

// Guards R15.
TEST(TopicCursor, RunHasOnlyWholeRecordsThatFitAndAreStillThere) {
    NumberedLog log;
    NumberReader reader{TopicCursor(log.writer.view(), 0, {})};
    reader.read_all();
    EXPECT_EQ(reader.read_run(), 0U);
    log.add(100, 7);
    log.add(0);
    log.add(284);
    EXPECT_EQ(reader.read_run(403), 2U);
    EXPECT_EQ(reader.read_run(288), 1U);
    for (std::size_t i = 0; i <= 2 * kSegments; ++i) {
        log.add(400);  // the last one lies where the cursor stands
    }
    EXPECT_EQ(reader.read_run(), 0U);
    EXPECT_EQ(reader.numbers, (std::vector<std::uint64_t>{1, 2, 3}));
}

TEST(TopicCursor, RunEndsBeforeAMalformedRecord) {
    NumberedLog log;
    NumberReader reader{TopicCursor(log.writer.view(), 0, {})};
    reader.read_all();
    log.add(4);
    log.add(4);
    protocol::wire::store_le32(&log.memory.bytes()[LogShape::kHeaderBytes + 8], 4);
    EXPECT_EQ(reader.read_run(), 1U);
    EXPECT_EQ(reader.read_run(), 0U);
}

// Guards R19.
TEST(TopicCursor, JoinsAtTheOldestAndJumpsToTheEndWhenOverrun) {
    NumberedLog log;
    for (int i = 0; i < 100; ++i) {
        log.add(1000);
    }
    NumberReader reader{TopicCursor(log.writer.view(), 0, {})};
    reader.read(1400);
    for (int i = 0; i < 100; ++i) {
        log.add(1000);
    }
    reader.read_all();
    EXPECT_EQ(reader.numbers, std::vector<std::uint64_t>{37});
    EXPECT_EQ(reader.next, 201U);
}

// Guards R18.
TEST(TopicCursor, SnapshotHasEveryKeyInTheOrderOfNumbers) {
    NumberedLog log;
    std::map<std::uint64_t, std::uint64_t> newest;
    protocol::Random random(1);
    for (int i = 0; i < 1000; ++i) {
        const std::uint64_t key = random.below(kSmallLog.keys_max) << 40U;
        newest[key] = log.writer.next_number();
        log.add(300, key);
    }
    std::vector<std::uint64_t> scratch(scratch_words_for(kSmallLog));
    NumberReader reader{
        TopicCursor(log.writer.view(), 0, {.wants_latest = true, .snapshot_end = 1001, .scratch = scratch})};
    reader.read_all(200);
    EXPECT_EQ(reader.newest, newest);
    EXPECT_EQ(reader.numbers.size(), newest.size());
}

TEST(TopicWriter, FullTableTakesOnlyItsOwnKeys) {
    NumberedLog log;
    for (std::uint64_t key = 0; key < kSmallLog.keys_max; ++key) {
        ASSERT_TRUE(log.writer.has_room_for_key(key));
        ASSERT_EQ(log.writer.find_slot(key), std::nullopt);
        log.add(1, key);
    }
    EXPECT_FALSE(log.writer.has_room_for_key(kSmallLog.keys_max));
    for (std::uint64_t key = 0; key < kSmallLog.keys_max; ++key) {
        ASSERT_TRUE(log.writer.has_room_for_key(key));
        ASSERT_EQ(log.writer.find_slot(key), key);
    }
}

TEST(TopicWriter, KeysThatWaitChangeNoAnswer) {
    for (const std::uint64_t keys : {std::uint64_t{100}, std::uint64_t{300}}) {  // with room, and beyond the limit
        NumberedLog log;
        log.writer.defer_keys_from(1);
        protocol::Random random(keys);
        std::map<std::uint64_t, std::uint64_t> newest;
        std::uint64_t most_waiting = 0;
        for (int step = 0; step < 20'000; ++step) {
            const std::uint64_t key = random.next() % keys;
            const std::uint64_t deed = random.next() % 200;
            if (deed == 0) {
                log.writer.free_key(key);
                newest.erase(key);
            } else if (deed == 1) {
                const std::optional<std::uint32_t> slot = log.writer.find_slot(key);
                ASSERT_EQ(slot ? log.writer.view().number_in(*slot) : 0, newest.contains(key) ? newest[key] : 0);
            } else if (newest.contains(key) || newest.size() < kSmallLog.keys_max) {
                ASSERT_TRUE(log.writer.has_room_for_key(key));
                newest[key] = log.writer.next_number();
                log.add(deed % 4, key);
            } else {
                ASSERT_FALSE(log.writer.has_room_for_key(key));
            }
            ASSERT_EQ(log.writer.has_key(key), newest.contains(key));
            most_waiting = std::max(most_waiting, log.writer.next_number() - log.writer.view().slots_end());
        }
        EXPECT_EQ(most_waiting, TopicWriter::kWaitingMax);
    }
}

// Guards R18.
TEST(TopicCursor, OverrunCursorTakesTheKeysThatWaitFromTheLog) {
    NumberedLog log;
    log.writer.defer_keys_from(1);
    std::vector<std::uint64_t> scratch(scratch_words_for(kSmallLog));
    NumberReader reader{TopicCursor(log.writer.view(), 0, {.wants_latest = true, .scratch = scratch})};
    log.add(1, 0);
    reader.read_all();
    std::map<std::uint64_t, std::uint64_t> newest;
    while (log.writer.view().oldest_number() < 10 || log.writer.next_number() - log.writer.view().slots_end() < 10) {
        const std::uint64_t number = log.writer.next_number();
        newest[number % 100] = number;
        log.add(8, number % 100);
    }
    reader.read_all();
    EXPECT_EQ(reader.newest, newest);
}

TEST(TopicLogView, RefusesAnotherEpochOrTooLittleMemory) {
    const NumberedLog log;
    EXPECT_TRUE(LogView::of(log.memory.bytes(), 7));
    EXPECT_FALSE(LogView::of(log.memory.bytes(), 8));
    EXPECT_FALSE(LogView::of(log.memory.bytes().first(kSmallLog.bytes() - 1), 7));
    EXPECT_FALSE(LogView::of(log.memory.bytes().first(8), 7));
}

TEST(TopicCursor, StopsAtAWordThatNoWriterWrites) {
    NumberedLog log;
    log.add(4);
    NumberReader reader{TopicCursor(log.writer.view(), 0, {})};
    reader.read_all();
    protocol::wire::store_le32(&log.memory.bytes()[LogShape::kHeaderBytes + 8], RecordWord::of(1024, false).value);
    EXPECT_FALSE(reader.read_lone());
    reader.read_all();
    EXPECT_TRUE(reader.cursor.is_broken());
    EXPECT_EQ(reader.numbers.size(), 1U);
}

// Guards R15, R18.
TEST(TopicCursor, HandsOutNothingTornWhileAnotherThreadLapsIt) {
    constexpr std::uint64_t kMessages = 20'000;
    constexpr std::uint64_t kKeys = 5;
    NumberedLog log;
    log.writer.defer_keys_from(kKeys);
    NumberReader plain{TopicCursor(log.writer.view(), 0, {})};
    std::vector<std::uint64_t> scratch(2);
    NumberReader latest{TopicCursor(log.writer.view(), 0, {.wants_latest = true, .scratch = scratch})};
    std::atomic<bool> is_done = false;
    std::thread writer([&] {
        for (std::uint64_t number = 1; number <= kMessages; ++number) {
            log.add(number * 37 % 1000, number % kKeys);
        }
        is_done = true;
    });
    while (!is_done && !HasFailure()) {
        if (!plain.read_lone() && plain.read_run() == 0) {
            plain.read(1400);
        }
        latest.read(300);
    }
    writer.join();
    plain.read_all();
    latest.read_all();
    EXPECT_EQ(plain.next, kMessages + 1);
    for (std::uint64_t number = kMessages + 1 - kKeys; number <= kMessages; ++number) {
        EXPECT_EQ(latest.newest[number % kKeys], number);
    }
}

TEST(TopicActivityRing, WatchThatHasMissedTooMuchLooksAtAll) {
    ActivityRing activity_ring{};
    ActivityReader watch(activity_ring);
    std::vector<TopicId> seen;
    const auto look = [&seen](TopicId topic) { seen.push_back(topic); };
    activity_ring.announce(9);
    watch.take_news(look);
    watch.take_news(look);
    EXPECT_EQ(seen, std::vector<TopicId>{9});
    for (std::size_t i = 0; i < ActivityRing::kPlaces; ++i) {
        activity_ring.announce(3);
    }
    watch.take_news(look);
    EXPECT_EQ(seen.size(), 1 + ActivityRing::kPlaces);
    EXPECT_EQ(seen.back(), ActivityRing::kPlaces - 1);
}

}  // namespace
}  // namespace bowline::dataplane::topics
