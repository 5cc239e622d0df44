#include "engine/topics/log_pages.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include <gtest/gtest.h>
#include <sys/mman.h>

#include "dataplane/large_buffer.hpp"
#include "dataplane/topics/log_writer.hpp"

namespace bowline::engine {
namespace {

class LogPagesTest : public testing::Test {
protected:
    static constexpr dataplane::topics::LogShape kShape{
        .history_bytes = 16U << 20U, .keys_max = 4096, .keyed_message_max = 1012};
    static constexpr std::size_t kLead = 16U << 10U;

    static dataplane::LargeBuffer in_small_pages() {
        dataplane::LargeBuffer made(kShape.bytes());
        madvise(made.bytes().data(), made.bytes().size(), MADV_NOHUGEPAGE);
        return made;
    }
    /// Each record has 1 KiB, and a segment has 255.
    void write(int records) {
        const auto word = protocol::topics::RecordWord::of(1020, false);
        for (int i = 0; i < records; ++i) {
            if (!writer.has_room(word)) {
                writer.begin_segment();
            }
            writer.commit(word);
        }
    }
    [[nodiscard]] std::size_t resident_kib(std::size_t from, std::size_t to) const {
        std::vector<unsigned char> resident((to - from + 4095) / 4096);
        EXPECT_EQ(mincore(&memory.bytes()[from], to - from, resident.data()), 0);
        return 4 * static_cast<std::size_t>(std::ranges::count(resident, 1));
    }
    [[nodiscard]] std::size_t ring_kib() const { return resident_kib(4096, kShape.numbers_at()); }
    [[nodiscard]] std::size_t keys_kib() const { return resident_kib(kShape.numbers_at(), kShape.bytes()); }

    dataplane::LargeBuffer memory = in_small_pages();
    dataplane::topics::TopicWriter writer{memory.bytes(), kShape, 1};
    LogPages pages{writer.view(), os::PageAccess::write};
};

TEST_F(LogPagesTest, StaysAheadByWhatHasBeenWrittenUpToALimit) {
    EXPECT_FALSE(pages.keep_ahead(kLead));
    EXPECT_EQ(ring_kib(), 16U);
    write(100);
    EXPECT_TRUE(pages.keep_ahead(kLead));
    EXPECT_EQ(ring_kib(), 200U);
    EXPECT_FALSE(pages.keep_ahead(kLead));
    write(24 * 255);
    EXPECT_TRUE(pages.keep_ahead(kLead));
    EXPECT_EQ(ring_kib(), 24 * 256 + 100 + 4096U);
    EXPECT_EQ(keys_kib(), 0U);
}

TEST_F(LogPagesTest, AReaderIsDoneAfterOneLap) {
    LogPages reading(writer.view(), os::PageAccess::read);
    EXPECT_FALSE(reading.is_complete());
    write(65 * 255);
    reading.keep_ahead(kLead);
    EXPECT_TRUE(reading.is_complete());
}

TEST_F(LogPagesTest, TouchesThePlacesOfKeysOnceThereIsOne) {
    writer.commit_keyed(protocol::topics::RecordWord::of(8, true), 5);
    EXPECT_TRUE(pages.keep_ahead(kLead));
    EXPECT_EQ(keys_kib(), 4 + 4 + 68U);  // the numbers, the index and the slots of 66 keys
}

TEST_F(LogPagesTest, StaysInsideALogThatHoldsRubbish) {
    protocol::wire::store_le32(&memory.bytes()[4096], protocol::topics::RecordWord::of(100U << 20U, false).value);
    pages.keep_ahead(kLead);
    EXPECT_EQ(ring_kib(), 16U);
}

}  // namespace
}  // namespace bowline::engine
