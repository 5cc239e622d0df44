#include "topics/replicas/snapshots/snapshots.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

// Guards R44.
TEST(SnapshotFile, EveryWrongOrMissingByteIsNoticed) {
    const SnapshotId id{.number = 7, .history = kEpochsPerHistory};
    std::vector<std::byte> content = make_snapshot(id, std::vector<std::byte>(20, std::byte{5}));
    seal_snapshot(content);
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
    const auto settle = [&] {
        for (int step = 0; step != 12; ++step) {
            snapshots.serve(true);
            it.settle();
        }
    };
    std::vector<std::byte> state(1'200'000);
    for (const std::uint64_t number : {10U, 20U, 30U}) {
        state.back() = static_cast<std::byte>(number);
        EXPECT_EQ(snapshots.save({number, kEpochsPerHistory}, state, {}), "");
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
    EXPECT_NE(snapshots.save({40, kEpochsPerHistory}, state, {}).find("'c' runs Bowline 0.4.0"), std::string::npos);
}

// Guards R44.
TEST(Snapshots, OneThatIsBeingFetchedStaysAlthoughNewerOnesAreSaved) {
    LoneReplica it;
    const ReplicaSet set(it.self);
    Snapshots snapshots(it.self, set);
    it.begin_epoch();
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
    EXPECT_TRUE(snapshots.on_frame(LoneReplica::kB, it.frame(FrameKind::snapshot_list, {0, 0, 0, 0})));
    EXPECT_TRUE(
        snapshots.on_frame(LoneReplica::kB, it.frame(FrameKind::snapshot_request, {1, 10, kEpochsPerHistory, 0})));
    EXPECT_EQ(kept_after(20), 2U);
    EXPECT_EQ(kept_after(30), 3U);
    EXPECT_EQ(kept_after(40), 3U);
    it.pass(Duration::s(10));
    EXPECT_EQ(kept_after(50), 2U);
}

}  // namespace
}  // namespace bowline::topics::replicas::test
