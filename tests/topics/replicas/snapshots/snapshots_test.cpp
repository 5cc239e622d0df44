#include "topics/replicas/snapshots/snapshots.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "../lone_replica.hpp"
#include "sample_snapshot.hpp"

namespace bowline::topics::replicas::test {
namespace {

// Guards R44.
TEST(SnapshotFile, EveryWrongOrMissingByteIsNoticed) {
    const SnapshotId id{.number = 7, .history = kEpochsPerHistory};
    std::vector<std::byte> content = sample_snapshot(id, 20);
    EXPECT_TRUE(is_sound_snapshot(content, id));
    EXPECT_FALSE(is_sound_snapshot(content, {.number = 8, .history = id.history}));
    for (std::size_t at = 0; at != content.size(); ++at) {
        EXPECT_FALSE(is_sound_snapshot(std::span(content).first(at), id)) << at;
        content[at] ^= std::byte{1};
        EXPECT_FALSE(is_sound_snapshot(content, id)) << at;
        content[at] ^= std::byte{1};
    }
}

// Guards R44.
TEST(Snapshots, KeepsTheNewestTwoAndLoadsALargeOneWhole) {
    LoneReplica it;
    const ReplicaSet set(it.self);
    Snapshots snapshots(it.self, set);
    it.begin_epoch();
    it.append(50);
    it.self.log().show(it.now, 50);
    const auto settle = [&] {
        for (int step = 0; step != 12; ++step) {
            snapshots.serve(true);
            it.settle();
        }
    };
    std::vector<std::byte> state(1'200'000);
    for (const std::uint64_t number : {10U, 20U, 30U}) {
        state.back() = static_cast<std::byte>(number);
        EXPECT_EQ(snapshots.save({number, kEpochsPerHistory}, {state}, {}), "");
        settle();
    }
    const ReplicaFiles& files = it.self.log().files();
    EXPECT_EQ(first_needed(*list_snapshots(files.journal.disk(), files.writer.lock()->path())), 21U);
    EXPECT_FALSE(snapshots.load());
    settle();
    const std::optional<Snapshots::Loaded> loaded = snapshots.load();
    ASSERT_TRUE(loaded);
    EXPECT_EQ(loaded->id.number, 30U);
    EXPECT_TRUE(loaded->state == state);

    it.node.outbox.set_hello(LoneReplica::kC, protocol::topics::kHelloReplicas);
    EXPECT_NE(snapshots.save({40, kEpochsPerHistory}, {state}, {}).find("'c' runs Bowline 0.4.0"), std::string::npos);
}

TEST(Snapshots, AStateWithAnOwnerIsNotCopiedAndIsLetGoOnceItIsStoredOrReplaced) {
    LoneReplica it;
    const ReplicaSet set(it.self);
    Snapshots snapshots(it.self, set);
    it.begin_epoch();
    it.append(50);
    it.self.log().show(it.now, 50);
    constexpr std::size_t kBytes = 5U << 20U;
    std::vector<std::weak_ptr<const void>> owners;
    for (const std::uint64_t number : {10U, 20U, 30U}) {
        const auto state = std::make_shared<const std::vector<std::byte>>(sample_state(kBytes));
        owners.emplace_back(state);
        EXPECT_EQ(snapshots.save({number, kEpochsPerHistory}, {*state, state}, {}, [] { FAIL() << "it copies"; }), "");
    }
    std::string warnings;
    const protocol::LogSink usual = std::exchange(it.node.host.log, [&](protocol::LogLevel level, const auto& line) {
        warnings += level == protocol::LogLevel::warning ? std::string(line) : std::string();
    });
    it.settle();
    EXPECT_TRUE(!owners[0].expired() && owners[1].expired() && !owners[2].expired());
    for (int step = 0; step != 24; ++step) {
        snapshots.serve(true);
        it.settle();
    }
    EXPECT_TRUE(owners[0].expired() && owners[2].expired());
    snapshots.give_up();
    EXPECT_EQ(warnings, "");
    const auto late = std::make_shared<const std::vector<std::byte>>(sample_state(kBytes));
    EXPECT_EQ(snapshots.save({40, kEpochsPerHistory}, {*late, late}, {}, [] { FAIL() << "it copies"; }), "");
    snapshots.give_up();
    EXPECT_NE(warnings.find("stops before the snapshot after message 40"), std::string::npos);
    it.node.host.log = usual;
    const SnapshotId last{30, kEpochsPerHistory};
    EXPECT_TRUE(it.disk.content(snapshot_path(it.path(), last)) == sample_snapshot(last, kBytes));
}

// Guards R44.
TEST(Snapshots, OneThatIsBeingFetchedStaysAlthoughNewerOnesAreSaved) {
    LoneReplica it;
    const ReplicaSet set(it.self);
    Snapshots snapshots(it.self, set);
    it.begin_epoch();
    it.append(50);
    it.self.log().show(it.now, 50);
    const auto kept_after = [&](std::uint64_t number) {
        EXPECT_EQ(snapshots.save({number, kEpochsPerHistory}, {}, {}), "");
        for (int step = 0; step != 8; ++step) {
            snapshots.serve(true);
            it.settle();
        }
        const ReplicaFiles& files = it.self.log().files();
        return list_snapshots(files.journal.disk(), files.writer.lock()->path())->size();
    };
    EXPECT_EQ(kept_after(10), 1U);
    EXPECT_TRUE(snapshots.on_frame(LoneReplica::kB, SnapshotListFrame{.newer = {0, 0}, .older = {0, 0}}));
    EXPECT_TRUE(snapshots.on_frame(LoneReplica::kB,
                                   SnapshotRequestFrame{.serial = 1, .id = {10, kEpochsPerHistory}, .offset = 0}));
    EXPECT_EQ(kept_after(20), 2U);
    EXPECT_EQ(kept_after(30), 3U);
    EXPECT_EQ(kept_after(40), 3U);
    it.pass(Duration::s(10));
    EXPECT_EQ(kept_after(50), 2U);
}

// Guards R44.
TEST(Snapshots, LoadingWaitsForTheOnlyUsableOneWhileItCannotBeRead) {
    LoneReplica it(100'000);
    ReplicaSet set(it.self);
    set.list({"a"});
    Snapshots snapshots(it.self, set);
    const auto load_after = [&](Duration time) {
        it.pass(time);
        for (int step = 0; step != 8; ++step) {
            snapshots.serve(true);
            it.settle();
        }
        return snapshots.load().value_or(Snapshots::Loaded{{.number = UINT64_MAX}}).id.number;
    };
    it.begin_epoch();
    it.flood();
    it.self.log().learn({kEpochsPerHistory, 300, LoneReplica::kEpoch});
    ASSERT_GT(it.retire(), 1U);
    EXPECT_EQ(snapshots.save({300, kEpochsPerHistory}, {}, {}), "");
    EXPECT_EQ(load_after({}), UINT64_MAX);
    const std::string path = snapshot_path(it.path(), {300, kEpochsPerHistory});
    it.disk.break_block(path, 0);
    EXPECT_EQ(load_after({}), UINT64_MAX);
    EXPECT_EQ(load_after(Duration::s(60)), UINT64_MAX);
    EXPECT_NE(snapshots.trouble().find("cannot read the snapshot " + path), std::string::npos);
    it.disk.repair_blocks(path);
    EXPECT_EQ(load_after(Duration::s(1)), 300U);
    EXPECT_EQ(snapshots.trouble(), "");
}

}  // namespace
}  // namespace bowline::topics::replicas::test
