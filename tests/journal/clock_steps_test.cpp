#include "journal/clock_steps.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "desk.hpp"
#include "journal/head_file.hpp"
#include "journal/listing.hpp"
#include "journal/timeline.hpp"
#include "timed_desk.hpp"

namespace bowline::journal::test {
namespace {

struct ClockSteps : TimedDesk {
    using Minutes = std::vector<std::int64_t>;

    /// Sets the clock under the running process, or between two processes.
    void set_clock(std::int64_t error, bool restarts) {
        clock_error = error;
        if (restarts) {
            start();
        }
    }
    /// Messages 1 to 6 at minutes 1 to 6 of a new journal. The clock is wrong for messages 3 and 4.
    void publish_with_error(std::int64_t error, bool restarts_before, bool restarts_after) {
        desk.folder_path += 'x';
        now = 0;
        start();
        publish(2);
        set_clock(error, restarts_before);
        publish(2);
        set_clock(0, restarts_after);
        publish(2);
    }
    Minutes times(bool for_replay) {
        Minutes minutes;
        Timeline timeline = sure(Timeline::of_log(disk, desk.path));
        const auto reader = desk.reader();
        std::vector<std::byte> buffer;
        for (Item item; (item = sure(reader->next_growing(buffer))).kind == Item::Kind::batch;) {
            const std::uint64_t time_ns = for_replay ? timeline.time_of(item.first, item.time_ns) : item.time_ns;
            minutes.push_back(static_cast<std::int64_t>(time_ns - at(0)) / kMinuteNs);
        }
        return minutes;
    }
    std::uint64_t number_at(std::int64_t minute) { return sure(desk.reader()->number_at(at(minute))); }
};

TEST_F(ClockSteps, TimestampsAndSeekingRecoverWithTheClock) {
    for (const std::int64_t error : {kDecade, -kDecade}) {
        for (const int restarts : {0, 1, 2, 3}) {
            SCOPED_TRACE(testing::Message() << error << ' ' << restarts);
            warnings.clear();
            publish_with_error(error, restarts / 2 != 0, restarts % 2 != 0);
            EXPECT_EQ(times(false), (Minutes{1, 2, 3 + error, 4 + error, 5, 6}));
            EXPECT_TRUE(has_warned("3650 days"));
            ++now;
            EXPECT_EQ(number_at(0), 1U);
            EXPECT_EQ(number_at(2), 2U);
            EXPECT_EQ(number_at(3), error > 0 ? 3U : 5U);
            EXPECT_EQ(number_at(6), 6U);
            EXPECT_EQ(number_at(7), 7U);
        }
    }
}

TEST_F(ClockSteps, AClockThatIsStillBehindHidesNoMessage) {
    start();
    publish(3);
    set_clock(-kDecade, true);
    EXPECT_EQ(story_at(4), "1-3");
    EXPECT_EQ(sure(describe(disk, desk.path)).last_time_ns, at(3));
    publish(1);
    EXPECT_EQ(number_at(2), 2U);
}

TEST_F(ClockSteps, ATimeThatTheClockShowedTwiceMeansTheFirst) {
    start();
    publish(6);
    clock_error = -4;
    publish(6);
    EXPECT_EQ(number_at(4), 4U);
    EXPECT_EQ(number_at(7), 11U);
    EXPECT_EQ(times(true), (Minutes{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12}));
}

TEST_F(ClockSteps, ARecorderCanRewindToBeforeAStep) {
    desk.options.is_recorder = true;
    publish_with_error(kDecade, false, false);
    sure(desk.writer->begin_epoch(900, 2));
    publish(2);
    EXPECT_EQ(times(false), (Minutes{1, 7, 8}));
    EXPECT_EQ(times(true), (Minutes{1, 7, 8}));
    EXPECT_EQ(number_at(3), 2U);
    EXPECT_EQ(number_at(8), 3U);
}

TEST_F(ClockSteps, AReplayKeepsItsPace) {
    for (const std::int64_t error : {kDecade, std::int64_t{300}, std::int64_t{-300}, -kDecade}) {
        for (const int restarts : {0, 1, 2, 3}) {
            SCOPED_TRACE(testing::Message() << error << ' ' << restarts);
            publish_with_error(error, restarts / 2 != 0, restarts % 2 != 0);
            now = 1000;
            // Nothing shows how long the pause was in which the clock was set back between two processes.
            const std::int64_t shift = error < 0 ? -(restarts / 2) : restarts == 3 ? 1 : 0;
            EXPECT_EQ(times(true), (Minutes{1, 2, 3 + shift, 4 + shift, 5, 6}));
        }
    }
}

TEST_F(ClockSteps, AReplayDoesNotWaitForTheFuture) {
    start();
    publish(2);
    set_clock(kDecade, true);
    publish(2);
    clock_error = 0;
    EXPECT_EQ(times(true), (Minutes{1, 2, 2, 3}));
}

TEST_F(ClockSteps, MessagesFromTheFutureAgeFromTheCorrection) {
    desk.options.retain_age_ns = 60 * kMinuteNs;
    publish_with_error(kDecade, true, true);
    now = 30;
    start();
    EXPECT_EQ(story_at(65), "retired:1-2 3-6");
    EXPECT_EQ(story_at(66), "retired:1-4 5-6");
    EXPECT_TRUE(sure(HeadFile(disk, desk.path).load()).clock_steps.empty());
}

TEST_F(ClockSteps, AStepForwardDeletesNothingEarly) {
    desk.options.retain_age_ns = 60 * kMinuteNs;
    set_clock(-kDecade, true);
    publish(2);
    clock_error = 0;
    EXPECT_EQ(story_at(3), "1-2");
    EXPECT_TRUE(has_warned("set forward by 3650 days"));
    EXPECT_EQ(times(true), (Minutes{1, 2}));
    start();
    EXPECT_EQ(story_at(62), "1-2");
    EXPECT_EQ(story_at(63), "retired:1-2");
}

TEST_F(ClockSteps, AStartWithAWrongClockDeletesNothing) {
    desk.options.retain_age_ns = 60 * kMinuteNs;
    for (const std::int64_t error : {-kDecade, kDecade}) {
        publish_with_error(0, false, false);
        set_clock(error, true);
        publish(1);
        EXPECT_EQ(story_at(15), "1-7");
        set_clock(0, true);
        EXPECT_EQ(story_at(66), "1-7");
        EXPECT_EQ(story_at(130), "retired:1-7");
    }
}

TEST_F(ClockSteps, MessagesThatWereNeverSyncedHaveTheGracePeriodToo) {
    desk.options.retain_age_ns = 60 * kMinuteNs;
    start();
    const std::vector<std::byte> record = records_of(desk.writer->epoch(), 1, 1);
    desk.writer->append(1, 1, record, wall_ns());
    sure(desk.writer->write());
    set_clock(kDecade, true);
    EXPECT_EQ(story_at(10), "1-1");
    EXPECT_EQ(story_at(11), "retired:1-1");
}

TEST_F(ClockSteps, ADiskThatIsBusyAtTheStartDoesNotEndTheGracePeriod) {
    desk.options.retain_age_ns = 60 * kMinuteNs;
    for (const std::uint64_t calls : {0U, 1U}) {  // before the folder is listed, and before its log is read
        publish_with_error(0, false, false);
        set_clock(kDecade, false);
        retention.reset();
        desk.abandon();
        desk.folder = sure(Folder::open(disk, desk.folder_path));
        disk.refuse_after(calls, Fault::Kind::busy);
        retention.emplace(*desk.folder, 0, desk.options.retain_age_ns, [](const std::string& /*line*/) {});
        disk.stop_refusing();
        open_log();
        EXPECT_EQ(story_at(16), "1-6") << calls;
        EXPECT_EQ(story_at(17), "retired:1-6") << calls;
        set_clock(0, false);
    }
}

TEST_F(ClockSteps, ALongPauseCountsTenMinutesAfterTheStart) {
    desk.options.retain_age_ns = 60 * kMinuteNs;
    start();
    publish(2);
    now = 1000;
    start();
    EXPECT_TRUE(has_warned("in 10 minutes"));
    EXPECT_EQ(story_at(1010), "1-2");
    EXPECT_EQ(story_at(1011), "retired:1-2");
}

TEST_F(ClockSteps, StepsNeedNoRoom) {
    start();
    publish(1);
    disk.set_capacity(0);
    for (int step = 0; step < 200; ++step) {
        clock_error -= 5;
        sure(desk.writer->retain(wall_ns()));
    }
    EXPECT_EQ(sure(HeadFile(disk, desk.path).load()).clock_steps.size(), 1U);
}

TEST_F(ClockSteps, AHeadWithDamagedStepsIsDamaged) {
    publish_with_error(kDecade, false, false);
    std::vector<std::byte> bytes = encode(sure(HeadFile(disk, desk.path).load()));
    EXPECT_EQ(sure(decode_head(bytes)).clock_steps.size(), 2U);
    bytes.back() ^= std::byte{1};
    EXPECT_TRUE(decode_head(bytes).is(Fault::Kind::damaged));
}

}  // namespace
}  // namespace bowline::journal::test
