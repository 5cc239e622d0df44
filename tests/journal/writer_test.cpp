#include "journal/writer.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "desk.hpp"
#include "journal/listing.hpp"
#include "journal/paths.hpp"
#include "records.hpp"
#include "sim/journal/sim_disk.hpp"

namespace bowline::journal::test {
namespace {

using Crash = sim::SimDisk::Crash;

struct Writing : testing::Test {
    sim::SimDisk disk{1};
    Desk desk{disk, "/desk"};
};

TEST_F(Writing, ACleanEndKeepsEpochAndSegment) {
    desk.start();
    EXPECT_TRUE(desk.writer->recovery().is_new);
    desk.put(2, 3);
    desk.close();
    disk.crash(Crash::power_cut);
    desk.start();
    EXPECT_FALSE(desk.writer->recovery().was_unclean);
    desk.put(1, 3);
    EXPECT_EQ(desk.writer->epochs().size(), 1U);
    EXPECT_EQ(desk.writer->figures().segments, 1U);
    EXPECT_EQ(desk.story(), "1-9");
}

TEST_F(Writing, AnUncleanEndOpensAnEpochWithoutAnyRoom) {
    desk.start();
    desk.put(2, 3);
    disk.crash(Crash::power_cut);
    disk.set_capacity(0);
    desk.start();
    EXPECT_TRUE(desk.writer->recovery().has_new_epoch);
    EXPECT_EQ(desk.writer->epoch(), 2U);
    EXPECT_EQ(end_of_epoch(desk.writer->epochs(), 1), 7U);
    EXPECT_EQ(end_of_epoch(desk.writer->epochs(), 2), UINT64_MAX);
    EXPECT_EQ(end_of_epoch(desk.writer->epochs(), 3), std::nullopt);
    // Far more often than the head has room for epochs.
    for (int i = 0; i < 200; ++i) {
        desk.start();
    }
    EXPECT_EQ(end_of_epoch(desk.writer->epochs(), 1), 7U);
    EXPECT_EQ(desk.story(), "1-6");
}

TEST_F(Writing, ALoneMessageTakesOneWriteOneSyncAndTheMark) {
    desk.start();
    desk.put(1, 1);
    const std::uint64_t before = disk.changes();
    desk.put(1, 1);
    sure(desk.writer->sync());
    sure(desk.writer->retain(1));
    EXPECT_EQ(disk.changes() - before, 3U);
}

TEST_F(Writing, ALogHasOneWriterAlsoWithinItsFolder) {
    desk.start();
    EXPECT_TRUE(Writer::open(*desk.folder, desk.options).is(Fault::Kind::locked));
    sure(desk.writer->close());
    const auto second = sure(Writer::open(*desk.folder, desk.options));
    EXPECT_TRUE(Writer::open(*desk.folder, desk.options).is(Fault::Kind::locked));
    EXPECT_TRUE(desk.try_write(1).is(Fault::Kind::io));
    EXPECT_EQ(desk.story(), "");
}

TEST_F(Writing, WrittenAndSyncedAreTwoThings) {
    desk.start();
    desk.put(1, 3);
    sure(desk.try_write(2));
    EXPECT_EQ(desk.writer->written(), 6U);
    EXPECT_EQ(desk.writer->synced(), 4U);
    const LogInfo info = sure(describe(disk, desk.path));
    EXPECT_EQ(info.state, LogState::writing);
    EXPECT_EQ(info.end, 6U);
    EXPECT_EQ(info.synced, 4U);
    EXPECT_EQ(info.first_time_ns, 10U);
    EXPECT_EQ(info.last_time_ns, 40U);
    desk.abandon();
    EXPECT_EQ(sure(describe(disk, desk.path)).state, LogState::crashed);
}

TEST_F(Writing, TheFirstFailedSyncEndsIt) {
    desk.start();
    desk.put(1, 3);
    sure(desk.try_write(2));
    disk.fail_sync_after(0);
    EXPECT_TRUE(desk.writer->sync().is(Fault::Kind::io));
    EXPECT_TRUE(desk.writer->sync().is(Fault::Kind::io));
    EXPECT_TRUE(desk.try_write(1).is(Fault::Kind::io));
    EXPECT_TRUE(desk.writer->close().is(Fault::Kind::io));
    EXPECT_EQ(desk.writer->synced(), 4U);
}

TEST_F(Writing, AGapOnAFullDiskOutlastsACleanEnd) {
    desk.options.segment_bytes = 256;
    desk.start();
    desk.put(1, 5);
    disk.set_capacity(0);
    EXPECT_TRUE(desk.try_write(20).is(Fault::Kind::full));
    EXPECT_EQ(desk.writer->end(), 6U);
    for (std::uint64_t number = 10; number <= 100; number += 10) {
        desk.writer->skip_to(number);
        sure(desk.writer->write());
    }
    desk.close();
    desk.start();
    disk.set_capacity(UINT64_MAX);
    desk.put(1, 2);
    EXPECT_EQ(desk.writer->epoch(), 1U);
    EXPECT_EQ(desk.story(), "1-5 recorded:6-99 100-101");
}

TEST_F(Writing, ARecorderGoesBackAndAPublisherTakesOver) {
    desk.options.is_recorder = true;
    desk.options.id = 77;
    desk.options.first = 50;
    desk.start();
    desk.put(3, 4);
    const auto follower = desk.reader();
    EXPECT_EQ(story_of(*follower), "50-61");
    sure(desk.writer->begin_epoch(900, 56));
    desk.put(1, 2);
    EXPECT_EQ(story_of(*follower), " rewound to 56");
    EXPECT_EQ(story_of(*follower), "56-57");
    EXPECT_EQ(desk.story(50), "50-57");
    desk.start();
    EXPECT_EQ(desk.writer->epoch(), 900U);
    desk.close();

    desk.options.is_recorder = false;
    desk.options.id = 0;
    desk.start();
    EXPECT_EQ(desk.writer->id(), 77U);
    EXPECT_EQ(end_of_epoch(desk.writer->epochs(), 900), 58U);
}

TEST_F(Writing, AnotherIdIsAnotherLogAndTheNewestIsThePublishers) {
    for (const std::uint64_t id : {9U, 5U}) {
        desk.options.id = id;
        desk.start();
        desk.put(1, id);
    }
    desk.options.id = 0;
    desk.start();
    EXPECT_EQ(desk.writer->id(), 5U);
    const std::vector<LogInfo> logs = sure(list(disk, "/desk"));
    ASSERT_EQ(logs.size(), 2U);
    EXPECT_EQ(logs[0].end, 10U);
    EXPECT_EQ(logs[1].end, 6U);
}

TEST_F(Writing, NoNameLeavesTheFolderOrMeetsAnother) {
    const std::vector<std::string> names = {"..",
                                            "../../etc",
                                            "a/b",
                                            "a_b",
                                            "A_B",
                                            "-rf",
                                            "a@b.new",
                                            "caf\xc3\xa9\n",
                                            std::string(127, '%'),
                                            std::string(126, '%') + '?'};
    for (int round = 0; round < 2; ++round) {
        for (const std::string& name : names) {
            desk.options.name = {name, name};
            desk.start();
            EXPECT_EQ(desk.writer->recovery().is_new, round == 0) << name;
            EXPECT_EQ(parent_of(desk.path), "/desk");
            EXPECT_LT(desk.path.size(), 160U);
            EXPECT_EQ(desk.path.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_.-@/"), std::string::npos);
        }
    }
    std::set<std::string> listed;
    for (const LogInfo& log : sure(list(disk, "/desk"))) {
        listed.insert(log.name.topic);
    }
    EXPECT_EQ(listed, std::set(names.begin(), names.end()));
}

TEST_F(Writing, AnIdleLogTakesLittleRoomAndABusyOneGrowsItsSegments) {
    desk.start();
    EXPECT_LT(disk.used(), 9000U);
    desk.put(1, 1);
    EXPECT_EQ(desk.writer->figures().bytes, 65536U);
    const std::vector<std::byte> record = record_of_length(60'000, std::byte{1});
    for (int i = 0; i < 20; ++i) {
        desk.writer->append(desk.writer->end(), 1, record, 0);
        sure(desk.writer->write());
    }
    EXPECT_EQ(desk.writer->figures().segments, 3U);
}

struct RollingEarly : Writing {
    void fill_segment() {
        while (!desk.writer->should_roll_early(false)) {
            desk.put(1, 1);
            ASSERT_EQ(desk.writer->figures().segments, 1U);
        }
    }
};

TEST_F(RollingEarly, ANewLogGetsItsSegmentAndItsVersionWithFourSyncs) {
    desk.options.is_recorder = true;
    desk.start();
    EXPECT_FALSE(desk.writer->should_roll_early(false));
    ASSERT_TRUE(desk.writer->should_roll_early(true));
    const std::uint64_t before = disk.syncs();
    sure(desk.writer->roll_early(1, true));
    EXPECT_EQ(disk.syncs() - before, 4U);
    EXPECT_FALSE(desk.writer->needs_preparing(60'000, true));
    EXPECT_TRUE(sure(verify(disk, desk.path)).is_sound());
    desk.put(1, 2);
    EXPECT_EQ(disk.syncs() - before, 5U);
    EXPECT_EQ(desk.story(), "1-2");
}

// Retention by size would never remove that segment.
TEST_F(RollingEarly, APublisherThatHasSentNothingGetsNoSegment) {
    desk.start();
    EXPECT_FALSE(desk.writer->should_roll_early(true));
}

TEST_F(RollingEarly, AnIdleLogDoesNotGrowWithItsEpochs) {
    desk.start();
    desk.put(1, 2);
    for (int crashes = 0; crashes < 5; ++crashes) {
        desk.start();
        if (desk.writer->should_roll_early(true)) {
            sure(desk.writer->roll_early(1, false));
        }
    }
    EXPECT_EQ(desk.writer->figures().segments, 2U);
    desk.put(1, 2);
    EXPECT_EQ(desk.story(), "1-4");
}

TEST_F(RollingEarly, AFullDiskLeavesTheRestOfTheSegmentInUse) {
    desk.start();
    fill_segment();
    const std::uint64_t used = disk.used();
    disk.set_capacity(used + 100'000);  // less than the next segment's size
    EXPECT_TRUE(desk.writer->roll_early(1, false).is(Fault::Kind::full));
    EXPECT_EQ(disk.used(), used);
    desk.put(1, 1);
    EXPECT_EQ(desk.writer->figures().segments, 1U);
}

TEST_F(RollingEarly, ARemovedSegmentIsStillNoticed) {
    desk.start();
    fill_segment();
    sure(disk.remove(desk.segment(1)));
    EXPECT_TRUE(desk.writer->roll_early(1, false).is(Fault::Kind::foreign));
    EXPECT_TRUE(desk.writer->fault());
}

TEST_F(RollingEarly, RetentionBySizeNeverLeavesOnlyAnEmptySegment) {
    desk.options.segment_bytes = 2048;
    for (const std::uint64_t retain_bytes : {4095U, 4096U}) {
        desk.options.retain_bytes = retain_bytes;
        desk.options.name.topic += 's';
        desk.start();
        std::uint64_t early_rolls = 0;
        for (int i = 0; i < 100; ++i) {
            desk.put(1, 1);
            if (desk.writer->should_roll_early(true)) {
                sure(desk.writer->roll_early(0, false));
                ++early_rolls;
            }
            sure(desk.writer->retain(0));
            ASSERT_LT(desk.writer->figures().first, desk.writer->end());
            ASSERT_LE(desk.writer->figures().bytes, retain_bytes);
        }
        EXPECT_EQ(early_rolls != 0, retain_bytes == 4096);
    }
}

TEST_F(RollingEarly, RetentionByAgeRemovesASegmentThatStaysEmpty) {
    desk.options.retain_age_ns = 1000;
    desk.options.now_ns = 511;
    for (const bool restarts : {false, true}) {
        desk.options.name.topic += 's';
        desk.start();
        desk.put(1, 4);
        sure(desk.writer->retain(511));
        ASSERT_TRUE(desk.writer->should_roll_early(true));
        sure(desk.writer->roll_early(511, false));
        if (restarts) {
            desk.close();
            desk.start();
        }
        sure(desk.writer->retain(1010));
        EXPECT_EQ(desk.story(), "1-4");
        EXPECT_FALSE(desk.writer->needs_preparing(100, false));
        sure(desk.writer->retain(1012));
        EXPECT_EQ(desk.writer->figures().bytes, 0U);
        EXPECT_FALSE(desk.writer->should_roll_early(true));
    }
}

TEST_F(Writing, RetentionBySizeKeepsWhatIsHeldAndTellsTheReader) {
    desk.options.segment_bytes = 2048;
    desk.options.retain_bytes = 3 * 2048;
    desk.start();
    desk.put(100, 2);
    const auto pinned = desk.reader();
    std::vector<std::byte> buffer;
    EXPECT_EQ(sure(pinned->next_growing(buffer)).count, 2U);
    sure(desk.writer->retain(0, 1));
    EXPECT_EQ(desk.story(), "1-200");

    sure(desk.writer->retain(0));
    const WriterFigures figures = desk.writer->figures();
    EXPECT_LE(figures.bytes, 3U * 2048);
    EXPECT_GE(figures.segments, 2U);
    EXPECT_EQ(disk.files().size(), 4 + figures.segments);
    const std::string rest = '-' + std::to_string(figures.first - 1) + ' ' + std::to_string(figures.first) + "-200";
    EXPECT_EQ(desk.story(), "retired:1" + rest);
    const std::string story = story_of(*pinned);
    EXPECT_TRUE(story.starts_with("3-") && story.find(" retired:") != std::string::npos && story.ends_with(rest))
        << story;
}

TEST_F(Writing, RetentionByAgeEmptiesAnIdleLogButKeepsNumbersAndEpochs) {
    desk.options.retain_age_ns = 1000;
    desk.start();
    desk.put(1, 4);
    desk.start();
    desk.put(1, 4);
    sure(desk.writer->retain(1010));
    EXPECT_EQ(desk.story(), "1-8");
    sure(desk.writer->retain(1011));
    EXPECT_EQ(desk.story(), "retired:1-4 5-8");
    sure(desk.writer->retain(1051));
    EXPECT_EQ(desk.writer->figures().bytes, 0U);
    desk.start();
    desk.put(1, 1);
    EXPECT_EQ(desk.story(), "retired:1-8 9-9");
    EXPECT_EQ(end_of_epoch(desk.writer->epochs(), 1), 5U);
}

// After a power cut nothing vouches for the last synced batch.
TEST_F(Writing, NoFlippedBitInTheLastBatchGivesItsNumbersOutAgain) {
    desk.start();
    desk.put(1, 2);
    const std::uint64_t from = kSegmentHeaderBytes + desk.writer->figures().bytes_written;
    const std::vector<std::byte> old_mark = disk.content(mark_path(desk.path));
    desk.put(1, 2);
    const std::uint64_t to = kSegmentHeaderBytes + desk.writer->figures().bytes_written - kBatchTrailer.size();
    desk.abandon();
    for (std::uint64_t offset = from; offset < to; ++offset) {
        sim::SimDisk other(1);
        for (const std::string& path : disk.files()) {
            other.put(path, disk.content(path));
        }
        other.put(mark_path(desk.path), old_mark);
        other.flip_bit(desk.segment(1), offset * 8 + offset % 8);
        Desk heir(other, "/desk");
        heir.start();
        ASSERT_TRUE(heir.writer->recovery().gap) << offset;
        EXPECT_EQ(heir.writer->recovery().gap->first, 3U);
        EXPECT_GE(heir.writer->end(), 5U);
        EXPECT_EQ(heir.story(), "1-2 damaged:3-" + std::to_string(heir.writer->end() - 1));
        if (offset >= from + kBatchHeaderBytes) {
            EXPECT_EQ(heir.writer->end(), 5U);
        }
    }
}

TEST_F(Writing, AHeadThatIsOlderThanItsSegmentsLosesNothing) {
    desk.options.segment_bytes = 4096;
    desk.start();
    desk.put(1, 2);
    desk.close();
    const std::vector<std::byte> old_head = disk.content(head_path(desk.path, 0));
    for (const std::uint64_t batches : {1U, 50U}) {
        desk.options.is_recorder = true;  // so that the epoch stays that of the old head
        desk.start();
        desk.put(batches, 2);
        const std::uint64_t end = desk.writer->end();
        desk.close();
        disk.put(head_path(desk.path, 0), old_head);
        disk.put(head_path(desk.path, 1), old_head);
        desk.start();
        EXPECT_TRUE(desk.writer->recovery().was_unclean);
        EXPECT_EQ(desk.story(), "1-" + std::to_string(end - 1));
    }
}

TEST_F(Writing, OneHeadIsEnoughAndWithoutBothNothingIsTouched) {
    desk.start();
    desk.put(1, 2);
    desk.close();
    sure(disk.remove(head_path(desk.path, 0)));
    sure(disk.remove(mark_path(desk.path)));
    EXPECT_EQ(sure(verify(disk, desk.path)).remarks.size(), 1U);
    desk.start();
    desk.close();
    EXPECT_TRUE(sure(verify(disk, desk.path)).is_sound());

    disk.flip_bit(head_path(desk.path, 0), 300);
    disk.flip_bit(head_path(desk.path, 1), 300);
    const std::vector<std::string> files = disk.files();
    EXPECT_EQ(desk.try_start().fault().message,
              "the journal's " + desk.path +
                  " has no whole head.0 or head.1: restore one, or move that folder away to begin a new log");
    EXPECT_EQ(disk.files(), files);
    EXPECT_EQ(sure(list(disk, "/desk")).at(0).fault->kind, Fault::Kind::damaged);
}

}  // namespace
}  // namespace bowline::journal::test
