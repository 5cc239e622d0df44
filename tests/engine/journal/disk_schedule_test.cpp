#include "engine/journal/disk_schedule.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include <gtest/gtest.h>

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
    /// Each log begins that epoch, and stores a message in it.
    void follow(std::uint64_t epoch) {
        for (ReplicaLog& log : logs) {
            log.change({{epoch, log.next()}});
        }
        settle();
        const auto word = protocol::topics::RecordWord::of(8, false, true);
        for (const ReplicaLog& log : logs) {
            ASSERT_TRUE(log.is_ready() && it.node.publishing.writer.reserve(log.stage(), word) != nullptr);
            it.node.publishing.writer.commit_record(log.stage(), word, std::nullopt);
        }
        settle();
    }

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

}  // namespace
}  // namespace bowline::topics::replicas::test
