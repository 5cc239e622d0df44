// Journals and recordings in which topics come and end, and in which retention has much to do.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "desk.hpp"
#include "journal/folder_retention.hpp"
#include "journal/inventory.hpp"
#include "journal/listing.hpp"
#include "journal/recorder/recorder.hpp"
#include "protocol/random.hpp"
#include "timed_desk.hpp"

namespace bowline::journal::test {
namespace {

/// Keeps two empty logs.
struct EndedTopics : TimedDesk {
    void reboot() {
        retention.reset();
        desk.abandon();
        desk.folder = sure(Folder::open(disk, desk.folder_path));
        desk.folder->keep_inventory();
        retention.emplace(
            *desk.folder, 0, kMinuteNs, [](const std::string& /*line*/) {}, nullptr, 2);
    }
    void publish_and_end(const std::vector<std::string>& topics) {
        for (const std::string& topic : topics) {
            desk.options.name.topic = topic;
            open_log();
            publish(1);
            sure(desk.writer->close());
        }
    }
    void expire(int calls = 6) {
        for (now += 20; calls != 0; --calls) {
            retention->apply();
        }
    }
    /// Also checks that the inventory agrees.
    std::string topics() {
        std::string all;
        for (const LogInfo& log : sure(list(disk, desk.folder_path))) {
            all += log.fault ? "?" : log.name.topic;
        }
        EXPECT_EQ(sure(read_inventory(disk, desk.folder_path)).size(), all.size());
        return all;
    }
};

// Guards R23.
TEST_F(EndedTopics, TheOldestEmptyLogsGoAndTheirNumbersComeAgainOnlyInANewEpoch) {
    reboot();
    publish_and_end({"d"});
    const std::uint64_t epoch = desk.writer->epoch();
    expire();
    const auto follower = desk.reader();
    publish_and_end({"c", "b", "a"});
    expire();
    EXPECT_EQ(topics(), "ab");
    EXPECT_NO_THROW(story_of(*follower));
    publish_and_end({"b"});
    EXPECT_EQ(desk.writer->end(), 3U);
    publish_and_end({"d"});
    EXPECT_EQ(desk.writer->end(), 2U);
    EXPECT_FALSE(end_of_epoch(desk.writer->epochs(), epoch));
}

TEST_F(EndedTopics, ALogStaysIfItIsAReplicasHasOtherFilesOrIsBeingOpened) {
    reboot();
    desk.options.name.publisher = kReplicaPublisher;
    publish_and_end({"a"});
    desk.options.name.publisher = "feed";
    publish_and_end({"b"});
    disk.put(desk.path + "/notes", {});
    publish_and_end({"c", "d", "e", "f", "g"});
    expire(2);
    ASSERT_TRUE(retention->has_more());
    const Folder::Claim pin = desk.folder->pin({"c", "feed"});
    desk.options.name.topic = "d";
    open_log();
    expire();
    EXPECT_EQ(topics(), "abcdfg");
}

TEST_F(EndedTopics, APowerCutDuringARemovalLeavesNoHalfLog) {
    for (std::uint64_t changes = 0; changes != 20; ++changes) {
        SCOPED_TRACE(changes);
        desk.folder_path += 'x';
        reboot();
        publish_and_end({"a", "b", "c", "d"});
        expire(1);
        disk.crash_after(changes, sim::SimDisk::Crash::power_cut);
        expire();
        disk.crash(sim::SimDisk::Crash::power_cut);
        disk.restart();
        reboot();
        expire();
        EXPECT_EQ(topics(), "cd");
        EXPECT_EQ(sure(disk.list(desk.folder_path)).size(), 4U);
    }
}

TEST_F(EndedTopics, ALowerLimitIsAppliedInShortSteps) {
    for (const bool has_writer : {false, true}) {
        desk.folder_path += 'x';
        desk.options.retain_bytes = 0;
        desk.options.segment_bytes = 256;
        start();
        publish(100);
        desk.close();
        std::uint64_t ticks_ns = 0;  // each look at the clock takes half a slice
        disk.set_clocks([this, ticks_ns]() mutable { return ClockReading{ticks_ns += 1'000'000, wall_ns()}; });
        desk.options.retain_bytes = 1;
        has_writer ? start() : boot();
        std::size_t files = sure(disk.list(desk.path)).size();
        ASSERT_GT(files, 40U);
        for (bool has_more = true; has_more;) {
            has_writer ? sure(desk.writer->retain(wall_ns(), UINT64_MAX, TimeSlice(disk))) : void(retention->apply());
            has_more = has_writer ? desk.writer->figures().has_more_to_retire : retention->has_more();
            const std::size_t left = sure(disk.list(desk.path)).size();
            EXPECT_LE(files - left, 3U);
            files = left;
        }
        EXPECT_EQ(files, 4U);
    }
}

/// Its retention keeps messages for 100 s, and four empty logs.
struct OldRecorder : testing::Test {
    static constexpr std::uint64_t kSecondNs = 1'000'000'000;

    OldRecorder() { restart(); }

    void restart() {
        const auto read_clocks = [this] {
            const std::uint64_t time_ns = now_ns + disk.syncs() * sync_ns;
            return ClockReading{time_ns, time_ns};
        };
        disk.set_clocks(read_clocks);
        recorder.emplace(Recorder::Options{.segment_bytes = 4096,
                                           .retain_age_ns = 100 * kSecondNs,
                                           .groups_above = 4,
                                           .empty_logs_kept = 4,
                                           .keeps = [](std::string_view /*topic*/) { return true; },
                                           .read_clocks = read_clocks,
                                           .entropy = [this] { return random.next(); },
                                           .on_full = [](const LogName& /*name*/, const std::string& /*why*/) {},
                                           .on_left_out = [](const LogName& /*name*/, LogCopy::Range /*range*/) {},
                                           .on_warning = [](const std::string& text) { ADD_FAILURE() << text; }});
        sure(recorder->open(disk, "/copy"));
    }
    void give(Recorder::Source source, std::uint64_t number) {
        recorder->on_message(source, number, std::nullopt, {}, std::nullopt, {}, {}, 7);
    }
    /// Three topics, with one message each.
    void record(const std::string& publisher, bool ends, std::uint64_t number = 1) {
        for (const char* const topic : {"a", "b", "c"}) {
            recorder->on_started({publisher, topic}, {.id = 7, .first = number}, 0, {});
            give({publisher, topic}, number);
            if (ends) {
                recorder->on_ended({publisher, topic});
            }
        }
    }
    void pass(int seconds) {
        for (; seconds > 0; seconds -= 10, now_ns += 10 * kSecondNs) {
            for (int tasks = 0; tasks != 5; ++tasks) {
                sure(recorder->write());
                static_cast<void>(recorder->take_stored());
            }
        }
        EXPECT_TRUE(recorder->has_stored_all());
    }

    sim::SimDisk disk{1};
    protocol::Random random{1};
    std::uint64_t now_ns = kSecondNs;
    std::uint64_t sync_ns = 0;
    std::optional<Recorder> recorder;
};

// Guards R28.
TEST_F(OldRecorder, OpensTheLogOfAnEndedTopicOnlyWhenThatGoesOn) {
    const std::uint64_t of_empty_folder = disk.syncs();
    record("feed", true);
    pass(30);
    disk.crash(sim::SimDisk::Crash::power_cut);
    sync_ns = 10'000'000;
    const std::uint64_t before = disk.syncs();
    restart();
    EXPECT_EQ(disk.syncs() - before, of_empty_folder);
    EXPECT_EQ(recorder->positions().at(2).next, 2U);
    record("feed", false, 2);
    sure(recorder->write());
    EXPECT_TRUE(!recorder->has_room() && recorder->deadline_ns() == 0) << "the slow disk has opened only one";
    sure(recorder->close());
    const std::vector<LogInfo> logs = sure(list(disk, "/copy"));
    ASSERT_EQ(logs.size(), 3U);
    EXPECT_EQ(sure(verify(disk, logs[2].path)).messages, 2U);
}

TEST_F(OldRecorder, StaysLevelWhileTopicsEndAndPublishersLeave) {
    for (int job = 0; job != 10; ++job) {
        record("job" + std::to_string(job), job % 2 == 1);
        recorder->on_publisher_down("job" + std::to_string(job));
        pass(200);
        EXPECT_LE(recorder->positions().size(), 4U);
        EXPECT_LE(disk.files().size(), 1U + 4 * 3);
    }
    // A publisher that was only cut off goes on without a start, although its topic has been forgotten.
    recorder->on_gap({"job0", "a"}, 5);
    give({"job0", "a"}, 5);
    pass(20);
    const LogInfo log = sure(list(disk, "/copy")).front();
    EXPECT_TRUE(log.name.publisher == "job0" && log.first == 5 && log.end == 6 && log.epochs.back().id == 7);
}

}  // namespace
}  // namespace bowline::journal::test
