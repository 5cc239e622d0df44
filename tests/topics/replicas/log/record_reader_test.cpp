#include "topics/replicas/log/record_reader.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include <gtest/gtest.h>

#include "dataplane/large_buffer.hpp"
#include "dataplane/topics/log_writer.hpp"

namespace bowline::topics::replicas {
namespace {

class RecordReaderTest : public testing::Test {
public:
    using Word = protocol::topics::RecordWord;
    static constexpr dataplane::topics::LogShape kShape{.history_bytes = 64U << 10U};
    /// Each has 8 bytes.
    static constexpr std::array<std::uint32_t, 8> kFourRecords = {
        Word::of(4, false).value, 0, Word::of(4, false).value, 0,
        Word::of(4, false).value, 0, Word::of(4, false).value, 0};

    bool take(std::uint64_t number, std::size_t bytes) {
        return reader.take(
            {RecordsFrame{.number = number}.header(), std::as_bytes(std::span(kFourRecords)).first(bytes)});
    }
    /// Half a record.
    bool take_part(std::uint64_t number, std::size_t offset) {
        return reader.take(
            {PartFrame{.number = number, .record_size = 8, .offset = static_cast<std::uint32_t>(offset)}.header(),
             std::as_bytes(std::span(kFourRecords)).subspan(offset, 4)});
    }
    void write(std::size_t messages, std::size_t length = 4) {
        for (; messages != 0; --messages) {
            if (!log.has_room(Word::of(length, false))) {
                log.begin_segment();
            }
            log.commit(Word::of(length, false));
        }
    }
    /// The numbers of all that it has. A gap is in brackets, with its end.
    std::string pop_all() {
        std::string all;
        while (reader.has_next()) {
            const std::byte* const record = reader.record();
            const std::string number = std::to_string(reader.number());
            all += record != nullptr ? number + ' ' : '[' + number + ' ' + std::to_string(reader.gap_end()) + ") ";
            reader.pop(record != nullptr ? protocol::topics::word_of(record).size() : 0);
        }
        return all;
    }
    /// Takes at most `wanted`, and returns how many.
    std::uint64_t pop_run(protocol::topics::RunSize most, int wanted = 1000) {
        const auto takes = [&wanted](const std::byte* /*record*/, Word /*word*/) { return wanted-- > 0; };
        return reader.has_next() ? reader.pop_while(most, takes).count : 0;
    }

    dataplane::LargeBuffer memory{kShape.bytes()};
    dataplane::topics::TopicWriter log{memory.bytes(), kShape, 7};
    RecordReader reader;
};

TEST_F(RecordReaderTest, GivesAPeersRecordsOnceAndTellsWhatIsMissing) {
    reader.expect(3);
    EXPECT_TRUE(take(2, 24) && take(4, 16) && take(9, 8));
    EXPECT_EQ(pop_all(), "3 4 5 [6 9) 9 ");
    EXPECT_FALSE(take(10, 7));
    EXPECT_EQ(pop_all(), "");
}

TEST_F(RecordReaderTest, JoinsPartsButForgetsAllWhenItExpectsAnotherCursor) {
    reader.expect(1);
    EXPECT_TRUE(take_part(1, 0));
    EXPECT_EQ(pop_all(), "");
    EXPECT_TRUE(take_part(1, 4));
    EXPECT_EQ(pop_all(), "1 ");
    EXPECT_TRUE(take(2, 8) && take_part(3, 0));
    reader.expect(3);
    EXPECT_TRUE(take_part(3, 4));
    EXPECT_EQ(pop_all(), "");
}

TEST_F(RecordReaderTest, ReadsInPlaceOnceItHasFoundItsNumber) {
    write(3);
    reader.read(log.view(), {.first = 2});
    EXPECT_EQ(pop_all(), "2 3 ");
    const std::byte* const fourth = log.next_record();
    write(3, 900);
    ASSERT_TRUE(reader.has_next());
    EXPECT_EQ(reader.record(), fourth);
    EXPECT_EQ(pop_all(), "4 5 6 ");
    write(1);
    reader.expect(7);
    EXPECT_EQ(pop_all(), "");
}

TEST_F(RecordReaderTest, AfterReadingInPlaceAGapBeginsAtTheFirstRecordThatWasOverwritten) {
    reader.read(log.view(), {});
    EXPECT_EQ(pop_all(), "");
    write(2);
    EXPECT_EQ(pop_all(), "1 2 ");
    write(100, 900);
    EXPECT_EQ(pop_all(), "[3 103) ");
    write(1);
    EXPECT_EQ(pop_all(), "103 ");
}

TEST_F(RecordReaderTest, ARunEndsAtEachLimitAndWithItsFrame) {
    reader.expect(1);
    EXPECT_TRUE(take(1, 32) && take(5, 8));
    EXPECT_EQ(pop_run({.bytes = 1000, .count = 1}), 1U);
    EXPECT_EQ(pop_run({.bytes = 15, .count = 1000}), 1U);
    EXPECT_EQ(pop_run({.bytes = 1000, .count = 1000}, 0), 0U);
    EXPECT_EQ(pop_run({.bytes = 1000, .count = 1000}), 2U);
    EXPECT_EQ(pop_all(), "5 ");
}

TEST_F(RecordReaderTest, ARunInPlaceEndsWithItsSegmentAndWithTheLog) {
    reader.read(log.view(), {});
    EXPECT_EQ(pop_all(), "");
    write(5, 300);
    EXPECT_EQ(pop_run({.bytes = kShape.history_bytes, .count = 1000}), 3U);
    EXPECT_EQ(pop_run({.bytes = kShape.history_bytes, .count = 1000}), 2U);
    EXPECT_EQ(pop_all(), "");
}

}  // namespace
}  // namespace bowline::topics::replicas
