#include "journal/reader.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "desk.hpp"
#include "journal/format.hpp"
#include "journal/listing.hpp"
#include "records.hpp"
#include "sim/journal/sim_disk.hpp"

namespace bowline::journal::test {
namespace {

struct Reading : testing::Test {
    sim::SimDisk disk{1};
    Desk desk{disk, "/desk"};
    std::vector<std::byte> buffer;
};

TEST_F(Reading, FindsEveryNumberAndTimeByBisection) {
    desk.start();
    desk.put(900, 3);
    EXPECT_GE(desk.writer->figures().segments, 3U);
    const auto reader = desk.reader();
    for (std::uint64_t number = 1; number <= 2700; number += 43) {
        reader->seek(number);
        const Item item = sure(reader->next_growing(buffer));
        ASSERT_EQ(item.first, number);
        ASSERT_EQ(item.count, 3 - (number - 1) % 3);
        ASSERT_TRUE(are_equal(item.records, records_of(1, number, item.count)));
        ASSERT_EQ(sure(reader->number_at(number * 10)), (number + 1) / 3 * 3 + 1);
    }
    EXPECT_EQ(sure(reader->number_at(0)), 1U);
    EXPECT_EQ(sure(reader->number_at(UINT64_MAX)), 2701U);
}

TEST_F(Reading, WaitsAtANumberThatIsStillToCome) {
    desk.start();
    const auto reader = desk.reader();
    reader->seek(5);
    EXPECT_EQ(story_of(*reader), "");
    desk.put(1, 3);
    EXPECT_EQ(story_of(*reader), "");
    desk.start();
    sure(desk.try_write(3));
    EXPECT_EQ(story_of(*reader), "5-6");
}

TEST_F(Reading, TheEndIsNeverWhatAnEarlierCallHasReadAhead) {
    desk.options.segment_bytes = 32768;
    desk.start();
    const auto reader = desk.reader();
    for (std::uint64_t round = 0; round < 40; ++round) {
        const std::uint64_t count = round % 4 == 3 ? 60 : 1;
        sure(desk.try_write(count));
        const Item item = sure(reader->next_growing(buffer));
        ASSERT_EQ(item.kind, Item::Kind::batch) << round;
        ASSERT_EQ(item.count, count);
    }
    EXPECT_GT(desk.writer->figures().segments, 1U);
}

TEST_F(Reading, AsksForRoomForTheLongestRecord) {
    const auto record = record_of_length(protocol::topics::kRecordBytesMax - 4, std::byte{7});
    desk.options.segment_bytes = 4096;
    desk.start();
    desk.writer->append(1, 1, record, 0);
    sure(desk.writer->write());
    const auto reader = desk.reader();
    buffer.resize(65536);
    const Item refusal = sure(reader->next(buffer));
    ASSERT_EQ(refusal.kind, Item::Kind::needs_room);
    buffer.resize(refusal.bytes);
    const Item item = sure(reader->next(buffer));
    EXPECT_EQ(item.records.data(), buffer.data());
    EXPECT_TRUE(are_equal(item.records, record));
}

TEST_F(Reading, AFlippedBitCostsAtMostItsBatch) {
    desk.start();
    std::vector<std::uint64_t> ends;
    for (int i = 0; i < 3; ++i) {
        desk.put(1, 2);
        ends.push_back(kSegmentHeaderBytes + desk.writer->figures().bytes_written);
    }
    desk.start();  // gives back the segment's spare room
    const std::vector<std::string> stories = {"damaged:1-2 3-6", "1-2 damaged:3-4 5-6", "1-4 damaged:5-6"};
    for (std::uint64_t offset = 0; offset < ends.back(); offset += 3) {
        const auto end = std::upper_bound(ends.begin(), ends.end(), offset);
        const bool is_harmless = offset < kSegmentHeaderBytes || *end - offset <= kBatchTrailer.size();
        disk.flip_bit(desk.segment(1), offset * 8 + offset % 8);
        ASSERT_EQ(desk.story(), is_harmless ? "1-6" : stories[static_cast<std::size_t>(end - ends.begin())]) << offset;
        if (offset < kSegmentHeaderBytes) {
            ASSERT_EQ(sure(verify(disk, desk.path)).remarks.size(), 1U);
        }
        disk.flip_bit(desk.segment(1), offset * 8 + offset % 8);
    }
}

TEST_F(Reading, AMessageThatHoldsTheLogItselfIsNoBatch) {
    desk.start();
    desk.put(2, 1);
    const std::uint64_t offset = kSegmentHeaderBytes + desk.writer->figures().bytes_written;
    std::vector<std::byte> record = record_of_length(offset, std::byte{0});
    std::copy_n(disk.content(desk.segment(1)).begin(), offset, record.begin() + 4);
    desk.writer->append(3, 1, record, 0);
    sure(desk.writer->write());
    desk.put(1, 1);
    disk.flip_bit(desk.segment(1), (offset + 30) * 8);
    EXPECT_EQ(desk.story(), "1-2 damaged:3-3 4-4");
}

TEST_F(Reading, VerifyCountsAndNamesTheFile) {
    desk.options.segment_bytes = 256;
    desk.start();
    desk.put(3, 8);
    desk.writer->skip_to(30);
    desk.close();
    EXPECT_TRUE(sure(verify(disk, desk.path)).is_sound());
    disk.flip_bit(desk.segment(2), 200 * 8);
    const Verdict verdict = sure(verify(disk, desk.path));
    EXPECT_FALSE(verdict.is_sound());
    EXPECT_EQ(verdict.messages, 16U);
    EXPECT_TRUE(verdict.gaps ==
                (std::vector<Gap>{{9, 17, GapCause::damaged, desk.segment(2)}, {25, 30, GapCause::recorded}}));
}

}  // namespace
}  // namespace bowline::journal::test
