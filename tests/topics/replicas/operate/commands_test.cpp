#include "topics/replicas/operate/commands.hpp"

#include <memory>

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

TEST(Commands, AHandOverIsDoneOnceTheReplicaFollows) {
    LoneReplica it;
    ReplicaSet set(it.self);
    RecordKeeper keeper(it.self, set);
    it.store(keeper, LoneReplica::record_of(keeper));
    it.begin_epoch();
    it.self.set_leads(true);
    Repair repair(it.node, it.self.settings(), it.self.log());
    const Follower follower(it.self, set);
    Fitness fitness(it.self, set, keeper);
    Leader leader(it.self, set, keeper, repair, fitness, [] { return nullptr; });
    const Snapshots snapshots(it.self, set);
    Trouble trouble(it.self, set, keeper, follower, repair, snapshots, fitness);
    Commands commands(it.self, set, keeper, repair, leader, trouble);
    const auto hand_over = [&](const char* successor) {
        auto command = std::make_shared<Command>(Command::Kind::hand_over, "orders", "", successor);
        commands.take(it.now, command);
        commands.serve(false);
        commands.answer();
        commands.check_invariants();
        return command;
    };
    it.hear(set, LoneReplica::kB, LoneReplica::ack(0));
    EXPECT_TRUE(hand_over("c")->refusal.starts_with("'c' is down"));
    const auto command = hand_over("b");
    EXPECT_EQ(leader.hand_over().successor(), "b");
    EXPECT_TRUE(hand_over("b")->refusal.starts_with("another request"));
    EXPECT_FALSE(command->is_done);
    commands.serve(true);
    EXPECT_TRUE(commands.has_outcome() && !command->is_done);
    commands.answer();
    EXPECT_TRUE(command->is_done && command->refusal.empty());

    // One that cannot succeed must not keep the operator from forcing a leader.
    const auto hopeless = hand_over("b");
    keeper.on_answer(it.now, {.topic = "orders"});
    commands.serve(false);
    commands.answer();
    EXPECT_TRUE(hopeless->refusal.starts_with("its record is lost"));
}

}  // namespace
}  // namespace bowline::topics::replicas::test
