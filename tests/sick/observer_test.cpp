// Observers, and the fetch of a snapshot.
#include "tests/sick/desk.hpp"

namespace bowline::sick {
namespace {

Program& start_observer(Desk& desk, const std::string& name) {
    Config config = desk.config_of(name);
    config.replica_priority = Config::ReplicaPriority::observer;
    Program& observer = desk.start(config);
    desk.world.set_link(name, "*", {.delay = 6500us});
    desk.world.set_link("*", name, {.delay = 6500us});
    return observer;
}

/// The leader's program saves a snapshot of so many bytes. Returns the number of its last message.
std::uint64_t save_snapshot(Desk& desk, std::size_t bytes) {
    Engine& engine = desk["r1"].engine;
    const Subscription orders = *engine.subscribe("orders", {.from = From::first});
    desk.world.run_for(100ms);
    const TopicPosition position = orders.positions().at(0);
    EXPECT_TRUE(engine.save_snapshot(position, std::vector<std::byte>(bytes, std::byte{7})));
    return position.next - 1;
}

// Guards R55.
TEST(Observer, CopiesLogAndSnapshotsAndServesItsProgramWhileNoCommitWaits) {
    Desk desk(3);
    Program& far = start_observer(desk, "far");
    ASSERT_TRUE(far.engine.subscribe("orders", {.from = From::first}));
    EXPECT_LE(desk.longest_wait_in(1s), 2);
    const std::uint64_t saved = save_snapshot(desk, 1000);
    EXPECT_LE(desk.pause("far", 2s), 2);
    desk.world.run_for(1s);
    EXPECT_EQ(desk.view("far").at("snapshot"), saved);
    EXPECT_EQ(desk.view("r1").at("observers").at(0).at("name"), "far");
    EXPECT_LE(desk.view("r1").at("observers").at(0).at("lag"), 10);
    EXPECT_EQ(desk.view("r1").at("in_sync_min"), 2);

    desk.world.crash("r1");
    desk.world.run_for(1s);
    desk["gateway"].order_every = {};
    desk.world.run_for(100ms);
    EXPECT_EQ(desk.view("r2").at("committed"), far.numbers["orders"].size());
    EXPECT_TRUE(are_consecutive(far.numbers["orders"]));
}

TEST(Observer, DelaysNoCommitWhileItIsSickAndThenCatchesUp) {
    using testing::FaultSpec;
    for (const FaultSpec& fault : {FaultSpec{.kind = BOWLINE_FAULT_FULL_DISK, .nodes = {"far"}},
                                   FaultSpec{.kind = BOWLINE_FAULT_SLOW_DISK, .nodes = {"far"}, .time = 200ms},
                                   FaultSpec{.kind = BOWLINE_FAULT_ETCD_CUT, .nodes = {"far"}},
                                   FaultSpec{.kind = BOWLINE_FAULT_ONE_WAY_CUT, .nodes = {"*"}, .others = {"far"}},
                                   FaultSpec{.kind = BOWLINE_FAULT_ONE_WAY_CUT, .nodes = {"far"}, .others = {"*"}},
                                   FaultSpec{.kind = BOWLINE_FAULT_CRASH, .nodes = {"far"}}}) {
        Desk desk(2);
        start_observer(desk, "far");
        desk.world.run_for(300ms);
        const std::uint64_t begun = desk.world.begin_fault(fault);
        EXPECT_LE(desk.longest_wait_in(3s), 2) << fault.kind;
        if (fault.kind == BOWLINE_FAULT_FULL_DISK || fault.kind == BOWLINE_FAULT_ONE_WAY_CUT) {
            EXPECT_NE(desk.view("far").at("error"), nullptr) << fault.kind;
        }
        desk.world.end_fault(begun);
        EXPECT_LE(desk.longest_wait_in(2s), 2) << fault.kind;
        EXPECT_GE(desk.view("far").at("committed").get<int>() + 5, desk.view("r1").at("committed").get<int>())
            << fault.kind;
    }
}

TEST(Observer, NeverLeadsAndServesOtherNodesWhenTheReplicasAreGone) {
    Desk desk(2);
    start_observer(desk, "far");
    desk.world.run_for(1s);
    desk.world.crash("r1");
    desk.world.crash("r2");
    Program& screen = desk.start("screen");
    ASSERT_TRUE(screen.engine.subscribe("orders", {.from = From::first}));
    desk.world.run_for(5s);
    EXPECT_GT(screen.numbers["orders"].size(), 100U);
    EXPECT_EQ(desk.leader("far"), "");
    EXPECT_THAT(desk.view("far").at("error").dump(), HasSubstr("this observer hears no leader"));
    EXPECT_THAT(desk.ctl("far", {{"command", "force-leader"}, {"topic", "orders"}}).dump(),
                HasSubstr("only an observer"));
}

TEST(Observer, BecomesAReplicaWhileTheRecordListsIt) {
    Desk desk(2);
    start_observer(desk, "far");
    desk.world.set_link("far", "*", {.delay = 50us});
    desk.world.set_link("*", "far", {.delay = 50us});
    desk.world.run_for(1s);
    desk.ctl("r1", {{"command", "add-replica"}, {"topic", "orders"}, {"replica", "far"}});
    desk.world.run_for(2s);
    EXPECT_EQ(desk.in_sync("r1"), (Names{"far", "r1", "r2"}));
    EXPECT_TRUE(desk.view("r1").at("observers").empty());
    desk.ctl("r1", {{"command", "remove-replica"}, {"topic", "orders"}, {"replica", "far"}});
    desk.world.run_for(2s);
    EXPECT_LE(desk.view("r1").at("observers").at(0).at("lag"), 10);
}

TEST(Observer, GetsNothingWithoutThePermissionToReplicate) {
    Desk desk(2, [](Config& config) {
        const std::string replicate = config.name == "far" ? "r1,r2,far" : "r1,r2";
        EXPECT_TRUE(config.set("permission", "orders publish=gateway subscribe=gateway replicate=" + replicate));
    });
    start_observer(desk, "far");
    desk.world.run_for(3s);
    EXPECT_EQ(desk.view("far").at("last"), 0);
    EXPECT_THAT(desk.view("far").at("error").dump(), HasSubstr("add 'far' to `replicate`"));
}

// Guards R44.
TEST(Fetch, GoesOnWhereItStoppedWhenItsSourcePausesOrRestarts) {
    Desk desk(2, [](Config& config) { config.in_sync_min = 2; });
    desk["gateway"].order_every = {};
    desk.world.begin_fault({.kind = BOWLINE_FAULT_SLOW_LINK,
                            .nodes = {"r1"},
                            .others = {"r2"},
                            .bits_per_second = 20'000'000,
                            .buffer_bytes = 100'000});
    const std::uint64_t saved = save_snapshot(desk, 5U << 20U);
    for (int turn = 0; turn < 3; ++turn) {
        desk.world.run_for(turn == 0 ? 1s : 500ms);
        turn == 1 ? (desk.world.crash("r1"), desk.world.restart("r1")) : void(desk.pause("r1", 400ms));
    }
    desk.world.run_for(2s);
    EXPECT_EQ(desk.view("r2").at("snapshot"), saved);
    EXPECT_EQ(desk.count_logged("r2", "fetches the snapshot"), 1U) << desk.logs["r2"];
}

}  // namespace
}  // namespace bowline::sick
