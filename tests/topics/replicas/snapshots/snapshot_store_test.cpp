#include "topics/replicas/snapshots/snapshot_store.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "../lone_replica.hpp"
#include "sample_snapshot.hpp"

namespace bowline::topics::replicas::test {
namespace {

class SnapshotStoreTest : public testing::Test {
public:
    using Task = SnapshotStore::Task;
    using Kind = Task::Kind;

    void SetUp() override { it.write_three_batches(); }

    static SnapshotId id_of(std::uint64_t number) { return {number, kEpochsPerHistory}; }
    static std::vector<std::byte> file_of(std::uint64_t number) { return sample_snapshot(id_of(number), 20); }
    /// Returns the task once it has ended.
    Task run(Kind kind, std::uint64_t number = 0, std::size_t state_bytes = 20) {
        store.begin({.kind = kind, .id = id_of(number), .saved = SnapshotState::copy_of(sample_state(state_bytes))});
        EXPECT_FALSE(store.serve() || store.is_idle());
        std::optional<Task> ended;
        for (steps = 0; !ended && it.run_jobs(); ++steps) {
            ended = store.serve();
            store.check_invariants();
        }
        EXPECT_TRUE(ended && store.is_idle());
        return ended.value_or(Task());
    }
    [[nodiscard]] LoneReplica::Words kept() const {
        LoneReplica::Words numbers;
        for (const SnapshotId id : store.kept()) {
            numbers.push_back(id.number);
        }
        return numbers;
    }
    [[nodiscard]] std::string path_of(std::uint64_t number) const { return snapshot_path(it.path(), id_of(number)); }

    LoneReplica it{100'000};
    SnapshotStore store{it.files(), true};
    int steps = 0;
};

TEST_F(SnapshotStoreTest, KeepsEachOnceWithTheNewestFirstAsAListingFindsThem) {
    for (const std::uint64_t number : {20U, 10U, 30U, 20U}) {
        EXPECT_EQ(run(Kind::save, number).fault, "");
    }
    EXPECT_EQ(kept(), (LoneReplica::Words{30, 20, 10}));
    EXPECT_EQ(run(Kind::remove, 20).fault, "");
    EXPECT_EQ(run(Kind::remove, 20).fault, "");
    EXPECT_EQ(kept(), (LoneReplica::Words{30, 10}));
    it.disk.put(path_of(5), {});
    EXPECT_FALSE(store.is_listed());
    EXPECT_EQ(*first_needed_in(it.disk, it.path()), UINT64_MAX);
    run(Kind::list);
    EXPECT_TRUE(store.is_listed());
    EXPECT_EQ(kept(), (LoneReplica::Words{30, 10, 5}));
    EXPECT_EQ(*first_needed_in(it.disk, it.path()), 6U);
}

// Guards R44.
TEST_F(SnapshotStoreTest, ALargeOneTakesSeveralStepsAndOutlastsAPowerCut) {
    run(Kind::save, 10, 4U << 20U);
    EXPECT_EQ(steps, 2);
    it.disk.crash(sim::SimDisk::Crash::power_cut);
    const Task read = run(Kind::read, 10);
    EXPECT_EQ(steps, 2);
    EXPECT_FALSE(read.is_damaged);
    EXPECT_TRUE(read.content == sample_state(4U << 20U));
}

TEST_F(SnapshotStoreTest, AStateIsStoredWholeWhereverAStepEnds) {
    constexpr std::size_t kFirstStep = (512U << 10U) - kSnapshotHeaderBytes;
    for (const std::size_t bytes : {std::size_t{0}, kFirstStep - 1, kFirstStep, kFirstStep + 1}) {
        EXPECT_EQ(run(Kind::save, 10, bytes).fault, "");
        EXPECT_TRUE(it.disk.content(path_of(10)) == sample_snapshot(id_of(10), bytes)) << bytes;
    }
}

// Guards R44.
TEST_F(SnapshotStoreTest, AFetchedFileGetsItsNameDurably) {
    EXPECT_NE(run(Kind::copy, 10).fault, "");
    EXPECT_TRUE(store.kept().empty() && list_snapshots(it.disk, it.path())->empty());
    it.disk.put(fetched_snapshot_path(it.path()), file_of(10));
    EXPECT_EQ(run(Kind::copy, 10).fault, "");
    ASSERT_EQ(kept(), LoneReplica::Words{10});
    it.disk.crash(sim::SimDisk::Crash::power_cut);
    EXPECT_TRUE(it.disk.content(path_of(10)) == file_of(10));
}

TEST_F(SnapshotStoreTest, TheListingRemovesWhatAnEarlierProcessHasWrittenInPart) {
    it.disk.put(it.path() + "/snapshot.new", file_of(10));
    it.disk.put(fetched_snapshot_path(it.path()), file_of(10));
    run(Kind::list);
    EXPECT_FALSE(it.disk.examine(fetched_snapshot_path(it.path())));
    EXPECT_FALSE(it.disk.examine(it.path() + "/snapshot.new"));
}

// Guards R44.
TEST_F(SnapshotStoreTest, AFileThatIsChangedOrGoneIsDamagedButNotOneThatCannotBeRead) {
    run(Kind::save, 10);
    it.disk.refuse_after(0, journal::Fault::Kind::busy);
    const Task refused = run(Kind::check, 10);
    EXPECT_FALSE(refused.is_damaged || refused.fault.empty());
    it.disk.stop_refusing();
    it.disk.break_block(path_of(10), 0);
    EXPECT_FALSE(run(Kind::check, 10).is_damaged || store.unreadable().empty());
    it.disk.repair_blocks(path_of(10));
    EXPECT_FALSE(run(Kind::check, 10).is_damaged);
    EXPECT_TRUE(store.unreadable().empty());
    it.disk.flip_bit(path_of(10), 8 * kSnapshotHeaderBytes);
    EXPECT_TRUE(run(Kind::check, 10).is_damaged);
    EXPECT_TRUE(run(Kind::read, 11).is_damaged);
}

TEST_F(SnapshotStoreTest, ASaveThatFindsNoRoomLeavesNothingBehind) {
    const std::vector<std::string> before = it.disk.files();
    it.disk.set_capacity(it.disk.used() + 100);
    const Task task = run(Kind::save, 10, 1000);
    EXPECT_FALSE(task.fault.empty() || task.is_damaged);
    EXPECT_TRUE(store.kept().empty());
    EXPECT_TRUE(it.disk.files() == before);
}

// Guards R44.
TEST_F(SnapshotStoreTest, ANoteStaysWithItsSnapshotAndCountsAsEmptyIfDamaged) {
    const std::vector<SentResult> results{{.service = 3, .id = {LoneReplica::kEpoch, 9'000'001}}};
    run(Kind::save, 9);
    ASSERT_TRUE(store_snapshot_note(it.disk, it.path(), id_of(9), {LoneReplica::kEpoch, results}));
    it.disk.crash(sim::SimDisk::Crash::power_cut);
    run(Kind::list);
    EXPECT_EQ(store.kept().at(0).epoch, LoneReplica::kEpoch);
    EXPECT_TRUE(store.results_before(id_of(9)) == results);
    const std::string note = it.path() + "/note.0000000000010000.0000000000000009";
    it.disk.break_block(note, 0);
    run(Kind::list);
    EXPECT_TRUE(store.unreadable().contains(id_of(9)));
    it.disk.repair_blocks(note);
    run(Kind::check, 9);
    EXPECT_TRUE(store.unreadable().empty() && store.results_before(id_of(9)) == results);
    it.disk.flip_bit(note, 400);
    run(Kind::list);
    EXPECT_TRUE(store.results_before(id_of(9)).empty());
    run(Kind::set_aside, 9);
    EXPECT_TRUE(list_snapshots(it.disk, it.path())->empty() && it.disk.examine(path_aside(note)));
    EXPECT_TRUE(is_sound_snapshot(it.disk.content(path_aside(path_of(9))), id_of(9)));
}

}  // namespace
}  // namespace bowline::topics::replicas::test
