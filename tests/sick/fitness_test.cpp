// An unfit replica neither claims nor evicts, and an unfit leader hands over if somebody is fit.
#include <utility>

#include "tests/sick/desk.hpp"

namespace bowline::sick {
namespace {

std::uint64_t epochs_seen_by(Desk& desk, const std::string& node) {
    return desk.view(node).at("leader_changes").get<std::uint64_t>();
}

// Guards R53.
TEST(Fitness, OfTwoReplicasTheOneThatReachesOtherMachinesGoesOn) {
    for (std::uint64_t seed = 1; seed <= 6; ++seed) {
        for (const auto& [cut_off, healthy] : {std::pair("r1", "r2"), {"r2", "r1"}}) {
            Desk desk(2, {}, seed);
            desk["gateway"].order_every = 100ms;
            desk.world.run_for(seed * 37ms);
            desk.begin(BOWLINE_FAULT_DATA_CUT, cut_off);
            EXPECT_LE(desk.longest_wait_in(2s), 400) << seed << cut_off;
            EXPECT_EQ(desk.in_sync(healthy), Names{healthy}) << seed;
        }
    }
}

TEST(Fitness, TheLastNodeTakesOverALittleLater) {
    Desk desk(2);
    desk.world.crash("r1");
    desk.world.crash("gateway");
    desk.world.run_for(350ms);
    EXPECT_EQ(desk.leader("r2"), "");
    desk.world.run_for(150ms);
    EXPECT_EQ(desk.leader("r2"), "r2");
}

TEST(Fitness, APairWithoutOtherPeersDoesNotWait) {
    Desk desk(2);
    desk.world.stop("gateway");
    desk.world.crash("r1");
    desk.world.run_for(300ms);
    EXPECT_EQ(desk.leader("r2"), "r2");
}

TEST(Fitness, AFollowerWhoseDiskHasFilledUnnoticedClaimsOnlyOnceItHasRoom) {
    Desk desk(2);
    desk["gateway"].order_every = {};
    desk.world.run_for(1s);
    const std::uint64_t full = desk.begin(BOWLINE_FAULT_FULL_DISK, "r2");
    desk.world.run_for(1s);
    desk.pause("r1", 2s);
    EXPECT_THAT(desk.view("r2").at("error").dump(),
                HasSubstr("does not take over, because its disk takes no messages"));
    desk.world.run_for(1s);
    EXPECT_EQ(desk.leader("r1"), "r1");
    desk.world.crash("r1");
    desk.world.run_for(1s);
    desk.world.end_fault(full);
    desk.world.run_for(300ms);
    EXPECT_EQ(desk.leader("r2"), "r2");
}

TEST(Fitness, ALeaderThatAloneLacksEtcdHandsOverBeforeItIsNeeded) {
    Desk desk(3);
    desk.begin(BOWLINE_FAULT_ETCD_CUT, "r1");
    EXPECT_LE(desk.longest_wait_in(10s), 15);
    EXPECT_EQ(desk.count_logged("r1", "to take over, because it cannot read or change the record"), 1U);
    const std::string leader = desk.leader("r2");
    desk.world.stop(leader == "r2" ? "r3" : "r2");
    EXPECT_LE(desk.longest_wait_in(1s), 15);
}

TEST(Fitness, TheLeadStaysWhileAllLackEtcdOrRoom) {
    for (const bowline_fault kind : {BOWLINE_FAULT_ETCD_CUT, BOWLINE_FAULT_FULL_DISK}) {
        Desk desk(3);
        for (const char* const node : {"r1", "r2", "r3"}) {
            desk.begin(kind, node);
        }
        desk.world.run_for(10s);
        EXPECT_EQ(desk.count_logged("r1", "to take over"), 0U) << kind;
        desk.world.heal();
        desk.world.run_for(3s);
        // The first replica whose journal notices the room may get the lead.
        EXPECT_LE(epochs_seen_by(desk, "r1"), kind == BOWLINE_FAULT_FULL_DISK ? 2U : 1U) << kind;
        EXPECT_LE(desk.longest_wait_in(1s), 15) << kind;
    }
}

TEST(Fitness, ALeaderWithASlowDiskHandsOverAndIsNotAskedBack) {
    Desk desk(3);
    desk.begin(BOWLINE_FAULT_SLOW_DISK, "r1", 30ms);
    desk.world.run_for(2s);
    EXPECT_LE(desk.longest_wait_in(2s), 15);
    EXPECT_THAT(desk.view("r1").at("unfit").dump(), HasSubstr("commits wait too long"));
    EXPECT_EQ(epochs_seen_by(desk, "r2"), 2U);
}

TEST(Fitness, ALeaderThatCannotStoreHandsOverToOneThatWasSlow) {
    Desk desk(2);
    const std::uint64_t slow = desk.begin(BOWLINE_FAULT_SLOW_DISK, "r1", 30ms);
    ASSERT_TRUE(desk.world.run_until([&] { return desk.count_logged("r1", "does not lead any more") != 0; }, 3s));
    desk.world.end_fault(slow);
    desk.world.run_for(1s);
    ASSERT_EQ(desk.in_sync("r2").size(), 2U);
    desk.begin(BOWLINE_FAULT_FULL_DISK, "r2");
    desk.world.run_for(1s);
    EXPECT_EQ(desk.leader("r1"), "r1");
    EXPECT_LE(desk.longest_wait_in(1s), 15);
}

TEST(Fitness, IfAllLinksAreTooNarrowEachReplicaLeadsAtMostOnce) {
    Desk desk(3);
    desk["gateway"].order_bytes = 1000;
    for (const char* const node : {"r1", "r2", "r3"}) {
        desk.world.begin_fault(
            {.kind = BOWLINE_FAULT_SLOW_LINK, .nodes = {node}, .bits_per_second = 700'000, .buffer_bytes = 8000});
    }
    desk.world.run_for(30s);
    EXPECT_LE(epochs_seen_by(desk, "r1"), 3U) << desk.logs["r1"] << desk.logs["r2"] << desk.logs["r3"];
}

}  // namespace
}  // namespace bowline::sick
