#include "journal/folder_retention.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "desk.hpp"
#include "journal/head_file.hpp"
#include "journal/listing.hpp"
#include "timed_desk.hpp"

namespace bowline::journal::test {
namespace {

struct LogsWithoutWriter : TimedDesk {
    LogsWithoutWriter() { desk.options.retain_age_ns = 60 * kMinuteNs; }
};

TEST_F(LogsWithoutWriter, AClosedLogExpiresAndKeepsItsEpoch) {
    start();
    publish(3);
    desk.close();
    boot();
    const std::uint64_t changes = disk.changes();
    EXPECT_EQ(story_at(63), "1-3");
    EXPECT_EQ(disk.changes(), changes);
    disk.set_capacity(0);
    EXPECT_EQ(story_at(64), "retired:1-3");
    EXPECT_EQ(disk.files().size(), 4U);
    disk.set_capacity(UINT64_MAX);
    open_log();
    EXPECT_FALSE(desk.writer->recovery().has_new_epoch);
    publish(1);
    EXPECT_EQ(story_at(66), "retired:1-3 4-4");
    EXPECT_EQ(warnings, "");
}

TEST_F(LogsWithoutWriter, ACopyIsStillNoticedAfterItHasExpired) {
    start();
    publish(3);
    desk.close();
    HeadFile file(disk, desk.path);
    Head head = sure(file.load());
    ++head.stamp;
    sure(file.store(head));
    boot();
    EXPECT_EQ(story_at(64), "retired:1-3");
    open_log();
    EXPECT_TRUE(desk.writer->recovery().has_new_epoch);
}

TEST_F(LogsWithoutWriter, ACrashedLogKeepsItsNumbersWhereverThePowerFails) {
    for (std::uint64_t changes = 0; changes < 12; ++changes) {
        desk.folder_path += 'x';
        start();
        publish(3);
        disk.crash(sim::SimDisk::Crash::power_cut);
        boot();
        now += 100;
        disk.crash_after(changes, sim::SimDisk::Crash::power_cut);
        retention->apply();
        disk.restart();
        boot();
        EXPECT_EQ(story_at(now + 11), "retired:1-3") << changes;
        EXPECT_EQ(sure(disk.list(desk.path)).size(), 3U) << changes;
        open_log();
        EXPECT_TRUE(desk.writer->recovery().has_new_epoch);
        EXPECT_EQ(desk.writer->end(), 4U);
    }
}

TEST_F(LogsWithoutWriter, TheLogsOfOneTopicShareItsSizeLimit) {
    desk.options.retain_age_ns = 0;
    desk.options.retain_bytes = 2 * 4096;
    desk.options.is_recorder = true;
    boot();
    for (desk.options.id = 5; desk.options.id > 0; --desk.options.id) {
        if (desk.writer) {
            sure(desk.writer->close());
        }
        desk.options.name.topic = desk.options.id == 5 ? "Orders" : "orders";
        open_log();
        publish(1);
        EXPECT_EQ(story_at(now), "1-1");
    }
    std::vector<std::uint64_t> sizes;
    for (const LogInfo& log : sure(list(disk, "/desk"))) {
        sizes.push_back(log.bytes);
    }
    EXPECT_EQ(sizes, (std::vector<std::uint64_t>{4096, 0, 0, 4096, 4096}));
}

TEST_F(LogsWithoutWriter, ALowerSizeLimitLeavesTheNewestSegment) {
    desk.options.retain_age_ns = 0;
    start();
    publish(100);
    desk.close();
    desk.options.retain_bytes = 1;
    boot();
    const std::string story = story_at(now);
    const LogInfo log = sure(describe(disk, desk.path));
    EXPECT_EQ(log.segments, 1U);
    EXPECT_EQ(story, (testing::Message() << "retired:1-" << log.first - 1 << ' ' << log.first << "-100").GetString());
}

TEST_F(LogsWithoutWriter, ALogFromTheFutureExpires) {
    clock_error = kDecade;
    start();
    publish(3);
    desk.close();
    clock_error = 0;
    boot();
    EXPECT_EQ(story_at(5), "1-3");
    boot();
    EXPECT_EQ(story_at(65), "1-3");
    EXPECT_EQ(story_at(66), "retired:1-3");
}

TEST_F(LogsWithoutWriter, ALogThatAnotherProcessWritesIsLeftAlone) {
    start();
    publish(3);
    boot();
    disk.crash(sim::SimDisk::Crash::kill);  // frees the lock, as removing its file would
    Desk other(disk, "/desk");
    other.start();
    now = 100;
    EXPECT_FALSE(retention->apply());
    EXPECT_TRUE(has_warned("another process"));
    EXPECT_EQ(story_at(200), "1-3");
}

TEST_F(LogsWithoutWriter, AFailureIsReportedAndRetried) {
    start();
    publish(3);
    boot();
    now = 100;
    disk.fail_sync_after(0);
    EXPECT_FALSE(retention->apply());
    EXPECT_TRUE(has_warned("retention cannot trim"));
    EXPECT_EQ(story_at(101), "retired:1-3");
}

/// Topic `day.N` has one message, of minute N.
struct ManyLogs : LogsWithoutWriter {
    ManyLogs() {
        boot();
        for (int day = 1; day <= 40; ++day) {
            desk.options.name.topic = "day." + std::to_string(day);
            open_log();
            publish(1);
            sure(desk.writer->close());
        }
        logs_in_memory = 3;
    }

    std::int64_t logs_with_messages_at(std::int64_t minute) {
        story_at(minute);
        return std::ranges::count_if(sure(list(disk, "/desk")), [](const LogInfo& log) { return log.bytes != 0; });
    }
};

TEST_F(ManyLogs, AreNotReadAtTheStartAndExpireOnTime) {
    boot();
    EXPECT_EQ(retention->logs_in_memory(), 0U);
    EXPECT_EQ(logs_with_messages_at(41), 40);
    EXPECT_EQ(retention->logs_in_memory(), 3U);
    for (std::int64_t minute = 61; minute <= 101; ++minute) {
        EXPECT_EQ(logs_with_messages_at(minute), 101 - minute);
    }
    EXPECT_EQ(warnings, "");
}

TEST_F(ManyLogs, HaveTheGracePeriodAndItsWarning) {
    now = 1040;
    boot();
    EXPECT_EQ(logs_with_messages_at(1049), 40);
    EXPECT_TRUE(has_warned("newest message is 17 hours old")) << warnings;
    EXPECT_EQ(logs_with_messages_at(1051), 0);
}

TEST_F(ManyLogs, ExpireDuringTheGracePeriodByTheNewestMessageEvenIfItsLogIsOpen) {
    now = 80;
    open_log();
    publish(1);
    sure(desk.writer->close());
    now = 130;
    boot();
    open_log();
    story_at(130);
    EXPECT_EQ(logs_with_messages_at(130), 20) << "as at minute 81";
    EXPECT_EQ(warnings, "");
}

TEST_F(ManyLogs, ExpireAfterTheClockIsSetBack) {
    boot();
    EXPECT_EQ(logs_with_messages_at(51), 40);
    clock_error = -kDecade;
    EXPECT_EQ(logs_with_messages_at(52), 40);
    EXPECT_EQ(logs_with_messages_at(113), 0);
}

TEST_F(ManyLogs, ShareTheSizeLimitWithANewLogOfTheirTopic) {
    desk.options.retain_age_ns = 0;
    desk.options.retain_bytes = 4096;
    boot();
    EXPECT_EQ(logs_with_messages_at(41), 40);
    desk.options.name.topic = "day.9";
    desk.options.is_recorder = true;
    desk.options.id = 77;
    open_log();
    publish(1);
    EXPECT_EQ(logs_with_messages_at(43), 40);
    EXPECT_EQ(desk.story(), "1-1");
}

}  // namespace
}  // namespace bowline::journal::test
