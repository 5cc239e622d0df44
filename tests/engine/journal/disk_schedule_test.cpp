#include "engine/journal/disk_schedule.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "protocol/check.hpp"
#include "tests/topics/replicas/lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

/// Counts the syncs that would follow each other if all tasks of a run began at once.
class RoundCountingDisk final : public sim::SimDisk {
public:
    RoundCountingDisk() : SimDisk(1) {}

    [[nodiscard]] std::uint64_t rounds() const { return syncs() - overlapped_; }
    std::unique_ptr<journal::TaskRunner> make_task_runner() override { return std::make_unique<Runner>(*this); }

private:
    struct Runner final : journal::TaskRunner {
        explicit Runner(RoundCountingDisk& its_disk) : disk(its_disk) {}

        void run(std::size_t count, const Task& task) override {
            const std::uint64_t first = disk.syncs();
            std::uint64_t longest = 0;
            while (count != 0) {  // the order must not matter
                const std::uint64_t before = disk.syncs();
                task(--count);
                longest = std::max(longest, disk.syncs() - before);
            }
            disk.overlapped_ += disk.syncs() - first - longest;
        }

        RoundCountingDisk& disk;
    };

    std::uint64_t overlapped_ = 0;
};

/// The logs of a node's replicas, which acknowledge only what is synced.
struct ScheduledLogs {
    explicit ScheduledLogs(std::uint64_t count) {
        for (std::uint64_t index = 0; index != count; ++index) {
            ReplicaSettings& own = settings.emplace_back(it.self.settings());
            own.topic += std::to_string(index);
            own.is_synced = true;
            logs.emplace_back(it.node, own, files, *open_copy(files, own.topic, true, index + 1, 1));
        }
        settle();
    }

    void settle() {
        for (int turn = 0; turn != 6; ++turn) {
            for (ReplicaLog& log : logs) {
                log.serve(it.now);
            }
            it.settle();
            schedule.run();
            files.replay(it.now, [](auto&&...) {});
        }
    }
    void begin(std::uint64_t epoch) {
        for (ReplicaLog& log : logs) {
            log.change({{epoch, log.next()}});
        }
        settle();
    }
    /// Each log stores a message. Returns the rounds of syncs that those have waited for.
    std::uint64_t store(std::size_t length) {
        const auto word = protocol::topics::RecordWord::of(length, false, true);
        for (const ReplicaLog& log : logs) {
            BOWLINE_CHECK(log.is_ready() && it.node.publishing.writer.reserve(log.stage(), word) != nullptr);
            it.node.publishing.writer.commit_record(log.stage(), word, std::nullopt);
        }
        const std::uint64_t before = disk.rounds();
        schedule.run();
        const std::uint64_t rounds = disk.rounds() - before;
        for (const ReplicaLog& log : logs) {
            EXPECT_EQ(log.stage().journal->synced, log.next() - 1);
        }
        settle();
        return rounds;
    }
    /// Each log begins that epoch, and stores a message in it.
    void follow(std::uint64_t epoch) {
        begin(epoch);
        store(8);
    }
    [[nodiscard]] std::uint64_t segments() const { return logs.front().stage().journal->write_figures.segments; }

    LoneReplica it;
    RoundCountingDisk disk;
    journaling::Journal files{
        *journal::Folder::open(disk, "/journal"), {.publisher = "a", .patterns = {}}, [](auto&&...) {}};
    const engine::Clock clock;
    engine::DiskSchedule schedule{files, clock, [] {}};
    std::deque<ReplicaSettings> settings;
    std::deque<ReplicaLog> logs;
};

TEST(DiskSchedule, SixtyFourTopicsFailOverInAsFewRoundsOfSyncsAsOne) {
    for (const std::uint64_t count : {1U, 64U}) {
        ScheduledLogs node(count);
        node.follow(LoneReplica::kEpoch);
        const std::uint64_t rounds = node.disk.rounds();
        const std::uint64_t syncs = node.disk.syncs();
        node.follow(LoneReplica::kEpoch + 1);
        // Both heads for the epoch; the segment, its folder and both heads; the message.
        EXPECT_EQ(node.disk.rounds() - rounds, 7U);
        EXPECT_EQ(node.disk.syncs() - syncs, 7 * count);
        for (const ReplicaLog& log : node.logs) {
            EXPECT_EQ(log.epoch(), LoneReplica::kEpoch + 1);
            EXPECT_EQ(log.stored(), 2U);
        }
    }
}

TEST(DiskSchedule, AMessageAfterAPauseWaitsForOneSyncAlsoInANewLogEpochOrSegment) {
    for (const std::uint64_t count : {1U, 3U}) {
        ScheduledLogs node(count);
        EXPECT_EQ(node.segments(), 0U);  // its epoch is not known yet
        node.begin(LoneReplica::kEpoch);
        for (int message = 0; message != 80; ++message) {
            ASSERT_EQ(node.store(1000), 1U) << message;
        }
        EXPECT_EQ(node.segments(), 2U);
        node.begin(LoneReplica::kEpoch + 1);
        EXPECT_EQ(node.store(1000), 1U);
        EXPECT_EQ(node.segments(), 3U);
    }
}

TEST(DiskSchedule, ManyIdleTopicsGetNoSegments) {
    ScheduledLogs node(17);
    const std::uint64_t used = node.disk.used();
    node.begin(LoneReplica::kEpoch);
    EXPECT_EQ(node.disk.used(), used);
}

TEST(DiskSchedule, ADiskWithoutRoomForTheNextSegmentIsNotFullYet) {
    ScheduledLogs node(1);
    node.begin(LoneReplica::kEpoch);
    node.disk.set_capacity(node.disk.used());
    for (int message = 0; message != 60; ++message) {  // so many fit
        ASSERT_EQ(node.store(1000), 1U) << message;
    }
    EXPECT_EQ(node.segments(), 1U);
    EXPECT_EQ(node.logs.front().stage().journal->state, JournalLink::State::writing);
    node.disk.set_capacity(UINT64_MAX);
    node.store(1000);
    EXPECT_EQ(node.segments(), 2U);
}

}  // namespace
}  // namespace bowline::topics::replicas::test
