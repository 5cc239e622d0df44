#include "journal/format.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "desk.hpp"
#include "journal/listing.hpp"
#include "journal/paths.hpp"
#include "journal/posix_disk.hpp"
#include "protocol/wire/bytes.hpp"
#include "records.hpp"
#include "sim/journal/sim_disk.hpp"

namespace bowline::journal::test {
namespace {

constexpr std::string_view kGoldenLog = "/md.aapl@feed_1.0123456789abcdef";
constexpr std::string_view kGoldenStory = "retired:1-4 5-12 recorded:13-19 20-25 recorded:26-29 30-37";

/// Retention, both kinds of recorded gap, a rewind, a restart and an unclean end.
void write_golden_log(Desk& desk) {
    desk.options = {.name = {"md.AAPL", "feed 1"}, .id = 0x0123456789ABCDEF, .is_recorder = true, .now_ns = 5};
    desk.options.segment_bytes = 2048;
    desk.options.retain_age_ns = 1000;
    desk.start();
    desk.put(1, 4);
    sure(desk.writer->retain(2000));
    desk.put(2, 4);
    desk.writer->skip_to(20);
    desk.put(2, 4);
    sure(desk.writer->begin_epoch(100, 26));
    sure(desk.writer->begin_epoch(200, 30));
    desk.put(1, 4);
    desk.close();
    desk.start();
    desk.put(1, 4);
    desk.abandon();
}

void copy_golden_files(sim::SimDisk& to, const std::string& version = "1") {
    for (const auto& entry :
         std::filesystem::directory_iterator(BOWLINE_GOLDEN "/" + version + std::string(kGoldenLog))) {
        std::vector<std::byte> bytes(entry.file_size());
        std::ifstream(entry.path(), std::ios::binary)
            .read(reinterpret_cast<char*>(bytes.data()), static_cast<std::streamsize>(bytes.size()));
        to.put("/golden" + std::string(kGoldenLog) + '/' + entry.path().filename().string(), bytes);
    }
}

TEST(Format, TheChecksumIsCrc32c) { EXPECT_EQ(crc32c(std::as_bytes(std::span("123456789", 9))), 0xE3069283U); }

TEST(Format, RecordsAreCountedWithinTheirBytes) {
    std::vector<std::byte> records;
    std::vector<std::size_t> ends = {0};
    for (const std::size_t length : {5U, 5U, 5U, 5U, 5U, 5U, 5U, 9U, 5U, 5U, 5U, 5U, 5U, 5U, 5U, 5U, 5U}) {
        const std::vector<std::byte> record = record_of_length(length, std::byte{1});
        records.insert(records.end(), record.begin(), record.end());
        ends.push_back(records.size());
    }
    for (std::size_t count = 1; count < ends.size(); ++count) {
        EXPECT_EQ(bytes_of_records(records, count), ends[count]);
        EXPECT_EQ(bytes_of_records(Bytes(records).first(ends[count] - 1), count), std::nullopt);
    }
    EXPECT_EQ(bytes_of_records(records, ends.size()), std::nullopt);
    records[ends[3] + 3] = std::byte{0};
    EXPECT_EQ(bytes_of_records(records, 6), std::nullopt);
}

TEST(Format, Version1IsRead) {
    PosixDisk disk;
    const std::vector<LogInfo> logs = sure(list(disk, BOWLINE_GOLDEN "/1"));
    ASSERT_EQ(logs.size(), 1U);
    const LogInfo& log = logs[0];
    ASSERT_FALSE(log.fault);
    EXPECT_TRUE(log.name == (LogName{"md.AAPL", "feed 1"}));
    EXPECT_EQ(log.state, LogState::crashed);
    EXPECT_EQ(log.first_time_ns, 50U);
    EXPECT_EQ(log.last_time_ns, 340U);
    EXPECT_EQ(end_of_epoch(log.epochs, 1), 26U);
    const auto reader = sure(Reader::open(disk, log.path));
    reader->seek(1);
    EXPECT_EQ(story_of(*reader), kGoldenStory);
    EXPECT_TRUE(sure(verify(disk, log.path)).is_sound());
}

TEST(Format, Version1IsContinued) {
    sim::SimDisk disk(1);
    copy_golden_files(disk);
    Desk desk(disk, "/golden");
    desk.options.name = {"md.AAPL", "feed 1"};
    desk.start();
    EXPECT_EQ(desk.story(), kGoldenStory);
    desk.put(1, 2);
    EXPECT_EQ(desk.story(30), "30-39");
}

// The golden files never change. A new version adds a folder beside them.
TEST(Format, Version1IsWritten) {
    sim::SimDisk golden(1);
    copy_golden_files(golden);
    sim::SimDisk disk(1);
    Desk desk(disk, "/golden");
    write_golden_log(desk);
    sure(disk.remove(lock_path("/golden")));
    ASSERT_EQ(disk.files(), golden.files());
    for (const std::string& path : disk.files()) {
        EXPECT_TRUE(are_equal(disk.content(path), golden.content(path))) << path;
    }
}

// The tests of Python and of `journal cat` read these files too.
TEST(Format, Version2IsWritten) {
    using protocol::topics::RecordWord;
    sim::SimDisk disk(1);
    Desk desk(disk, "/golden");
    desk.options = {.name = {"md.AAPL", "feed 1"}, .id = 0x0123456789ABCDEF, .now_ns = 5, .segment_bytes = 512};
    desk.start();
    std::vector<std::byte> records = record_of_length(3, std::byte{'a'});
    desk.writer->append(1, 1, records, 1000);
    sure(desk.writer->write());
    records.assign(RecordWord::of(3, true, true).size(), std::byte{0});
    protocol::wire::store_le32(records.data(), RecordWord::of(3, true, true).value);
    protocol::wire::store_le64(&records[4], 42);
    std::fill_n(&records[12], 3, std::byte{'b'});
    protocol::wire::store_le64(&records[15], 1'772'443'815'000'000'001);
    desk.writer->append(2, 1, records, 2000);
    desk.close();
    sure(disk.remove(lock_path("/golden")));
    sim::SimDisk golden(1);
    copy_golden_files(golden, "2");
    EXPECT_EQ(disk.backup(), golden.backup());
}

TEST(Format, BothHeadsHaveVersion2BeforeTheFirstSendTimeIsOnTheDisk) {
    std::vector<std::byte> records = records_of(1, 4, 2);
    const auto word = protocol::topics::RecordWord::of(0, false, true);
    records.resize(records.size() + word.size());
    protocol::wire::store_le32(&records[records.size() - word.size()], word.value);
    bool has_ended = false;
    for (std::uint64_t changes = 0; !has_ended; ++changes) {
        sim::SimDisk disk(changes);
        Desk desk(disk, "/desk");
        const auto version_of = [&](const std::string& file) {
            return protocol::wire::load_le32(&disk.content(desk.path + file)[16]);
        };
        desk.start();
        desk.put(1, 3);
        desk.close();
        desk.start();
        ASSERT_EQ(version_of("/head.0") + version_of("/head.1"), 2U);
        disk.crash_after(changes, sim::SimDisk::Crash::power_cut);
        desk.writer->append(4, 3, records, 40);
        has_ended = desk.writer->write() && desk.writer->sync();
        disk.restart();
        const std::uint64_t messages = sure(verify(disk, desk.path)).messages;
        EXPECT_TRUE(messages == 6 || (messages == 3 && !has_ended));
        if (messages == 6) {
            EXPECT_EQ(version_of("/head.0") + version_of("/head.1"), 4U);
            desk.start();
            desk.close();
            EXPECT_EQ(version_of("/head.0"), 2U);
        }
    }
}

TEST(Format, ALaterVersionIsRefusedAndLeftAlone) {
    for (const char* const file : {"/head.1", "/0000000000000001.seg"}) {
        sim::SimDisk disk(1);
        Desk desk(disk, "/desk");
        desk.start();
        desk.put(1, 1);
        desk.close();
        std::vector<std::byte> bytes = disk.content(desk.path + file);
        protocol::wire::store_le32(&bytes[16], 3);
        protocol::wire::store_le32(&bytes[8],
                                   crc32c(Bytes(bytes).subspan(12, protocol::wire::load_le32(&bytes[12]) - 12)));
        disk.put(desk.path + file, bytes);
        const std::string message = "the journal's " + desk.path + file +
                                    " has format version 3, and this Bowline reads up to 2: use a later Bowline";
        EXPECT_EQ(desk.try_start().fault().message, message);
        EXPECT_EQ(verify(disk, desk.path).fault().message, message);
        EXPECT_TRUE(are_equal(disk.content(desk.path + file), bytes));
    }
}

}  // namespace
}  // namespace bowline::journal::test
