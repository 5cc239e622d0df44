#include "sim/exhaustive/exhaustive.hpp"

#include <gtest/gtest.h>

#include "protocol/mutant_list.hpp"
#include "sim/exhaustive/allowance.hpp"
#include "sim/exhaustive/snapshot.hpp"
#include "sim/exhaustive/state_graph.hpp"

namespace bowline::sim {
namespace {

ExhaustiveBudget budget_of(const char* text) {
    ExhaustiveBudget budget;
    std::string error;
    EXPECT_TRUE(parse_budget(text, budget, error)) << error;
    return budget;
}

struct Bounded {
    const char* budget;
    std::uint64_t states_min;
};

class ExhaustiveTest : public testing::TestWithParam<Bounded> {};

TEST_P(ExhaustiveTest, NoStateBreaksTheContract) {
    const ExhaustiveBudget budget = budget_of(GetParam().budget);
    const ExhaustiveResult result = explore_exhaustively({.budget = budget});
    EXPECT_EQ(result.violation, "") << replay_command(budget, result.path);
    EXPECT_TRUE(result.complete);
    EXPECT_GE(result.states, GetParam().states_min);
    EXPECT_GT(result.transitions, result.states);
}

// Together these cover every pair of fault kinds; `bowline sim --exhaustive` combines them all.
INSTANTIATE_TEST_SUITE_P(
    Budgets, ExhaustiveTest,
    testing::Values(Bounded{"messages_a=3,drops=2,duplicates=1,delays=1", 20'000},
                    Bounded{"messages_a=3,drops=1,delays=1,rotations=1", 5'000},
                    Bounded{"messages_a=2,drops=1,duplicates=1,delays=1,closes=1,breaks=1", 20'000},
                    Bounded{"messages_a=3,drops=1,closes=1,breaks=1,rotations=1", 4'000},
                    Bounded{"messages_a=2,drops=1,duplicates=1,exclusions=1,breaks=1", 8'000},
                    Bounded{"messages_a=2,delays=1,exclusions=1,breaks=1,rotations=1", 30'000},
                    Bounded{"messages_a=1,messages_b=1,drops=1,delays=1,closes=1,breaks=1", 6'000},
                    Bounded{"messages_a=2,drops=1,duplicates=1,forgets=1,breaks=1", 4'000},
                    Bounded{"messages_a=2,drops=1,delays=1,closes=1,exclusions=1,breaks=1,rotations=1", 80'000},
                    Bounded{"messages_a=2,drops=1,closes=1,breaks=1,stalls=1", 15'000},
                    Bounded{"messages_a=1,drops=1,exclusions=1,breaks=1,withdrawals=2", 15'000}));

TEST(Exhaustive, WithoutBudgetForFaultsEverythingArrives) {
    const ExhaustiveResult result = explore_exhaustively({.budget = budget_of("messages_a=1")});
    EXPECT_EQ(result.violation, "");
    EXPECT_EQ(result.states, 5U);           // initial, sent, arrived, ack due, ack arrived
    EXPECT_EQ(result.outcomes.size(), 2U);  // nothing was sent, or it was delivered
}

TEST(Exhaustive, RecognisingStatesHidesNoOutcome) {
    for (const char* const text :
         {"messages_a=2,drops=1", "messages_a=1,drops=1,duplicates=1", "messages_a=1,delays=1,rotations=1",
          "messages_a=1,drops=1,exclusions=1,breaks=1", "messages_a=1,closes=1,breaks=1,rotations=1",
          "messages_a=1,delays=1,forgets=1,breaks=1"}) {
        const ExhaustiveBudget budget = budget_of(text);
        const ExhaustiveResult merged = explore_exhaustively({.budget = budget});
        const ExhaustiveResult every = explore_exhaustively({.budget = budget, .every_path = true});
        EXPECT_EQ(merged.violation, "") << text;
        EXPECT_EQ(every.violation, "") << text;
        EXPECT_TRUE(every.complete);
        EXPECT_GT(every.states, merged.states) << text;
        EXPECT_EQ(merged.outcomes, every.outcomes) << text;
    }
}

// The pruned interleavings produce no new outcomes or violations.
TEST(Exhaustive, LeavingOutEquivalentOrdersHidesNoOutcome) {
    for (const char* const text :
         {"messages_a=2,drops=2,duplicates=1,delays=1", "messages_a=2,drops=1,delays=1,rotations=1",
          "messages_a=2,drops=1,duplicates=1,closes=1,breaks=1", "messages_a=1,drops=1,delays=1,exclusions=1,breaks=1",
          "messages_a=1,messages_b=1,drops=1,duplicates=1,closes=1,breaks=1",
          "messages_a=2,delays=1,forgets=1,breaks=1,rotations=1", "messages_a=1,duplicates=2,delays=2"}) {
        const ExhaustiveBudget budget = budget_of(text);
        const ExhaustiveResult reduced = explore_exhaustively({.budget = budget});
        const ExhaustiveResult all = explore_exhaustively({.budget = budget, .every_order = true});
        EXPECT_EQ(reduced.violation, "") << text;
        EXPECT_EQ(all.violation, "") << text;
        EXPECT_LE(reduced.states, all.states) << text;
        EXPECT_EQ(reduced.ends, all.ends) << text;
        EXPECT_EQ(reduced.outcomes, all.outcomes) << text;
    }
}

// The state hash must omit only irrelevant state. Otherwise distinct states would merge, hiding the successors that
// only one of them has.
TEST(Exhaustive, WhatIsHeldToBeOneStateGoesOnAlike) {
    for (const char* const text :
         {"messages_a=2,drops=2,duplicates=1,delays=1", "messages_a=3,drops=1,delays=1,rotations=1",
          "messages_a=3,drops=1,closes=1,breaks=1,rotations=1",
          "messages_a=2,drops=1,duplicates=1,exclusions=1,breaks=1",
          "messages_a=1,messages_b=1,drops=1,delays=1,closes=1,breaks=1",
          "messages_a=2,drops=1,duplicates=1,forgets=1,breaks=1", "messages_a=2,drops=1,closes=1,breaks=1,stalls=1",
          "messages_a=1,drops=1,withdrawals=1,stalls=1"}) {
        const ExhaustiveResult result = explore_exhaustively({.budget = budget_of(text), .check_alike = true});
        EXPECT_EQ(result.violation, "") << text;
        EXPECT_TRUE(result.complete);
    }
}

TEST(Exhaustive, StopsAtItsBound) {
    const ExhaustiveResult result =
        explore_exhaustively({.budget = budget_of("messages_a=2,drops=1,delays=1"), .states_max = 100});
    EXPECT_EQ(result.states, 100U);
    EXPECT_FALSE(result.complete);
    EXPECT_EQ(result.violation, "");
}

TEST(Exhaustive, StopsWhenAsked) {
    const ExhaustiveResult result = explore_exhaustively({.budget = budget_of("messages_a=2,drops=1,delays=1"),
                                                          .stop = [asked = 0]() mutable { return ++asked == 50; }});
    EXPECT_EQ(result.states, 50U);
    EXPECT_FALSE(result.complete);
}

TEST(Exhaustive, APathCanBeRunAgain) {
    const ExhaustiveBudget budget = budget_of("messages_a=1,drops=1");
    std::vector<std::string> lines;
    EXPECT_EQ(replay_path(budget, {10, 2}, [&](const std::string& line) { lines.push_back(line); }), "");
    ASSERT_GT(lines.size(), 4U);
    EXPECT_EQ(lines[0], "step 1: A sends a message");
    EXPECT_NE(lines[1].find("DATA"), std::string::npos);
    EXPECT_EQ(lines[2], "step 2: A's oldest packet is lost");
    EXPECT_EQ(lines[3], "step 3: time passes");
    EXPECT_NE(replay_path(budget, {2}, [](const std::string&) {}).find("not possible"), std::string::npos);
    EXPECT_EQ(replay_command(budget, {10, 2}), "bowline sim --exhaustive --budget messages_a=1,drops=1 --replay 10,2");
}

TEST(Exhaustive, BudgetsAreNamesOrNumbers) {
    ExhaustiveBudget budget;
    std::string error;
    ASSERT_TRUE(parse_budget("default,messages_b=2", budget, error));
    EXPECT_EQ(budget.messages_a, 3U);
    EXPECT_EQ(budget.messages_b, 2U);
    EXPECT_EQ(budget.drops, 2U);
    ASSERT_TRUE(parse_budget("drops=1", budget, error));
    EXPECT_EQ(format_budget(budget), "drops=1");
    for (const char* const text : {"", "much", "drops", "drops=x", "drops=9", "drops=1,default", "drops=1,,"}) {
        EXPECT_FALSE(parse_budget(text, budget, error)) << text;
        EXPECT_NE(error.find("is not valid in a budget"), std::string::npos) << text;
    }
}

TEST(Allowance, CoversWhatHasNoMoreOfAnything) {
    const Allowance all(budget_of("messages_a=1,drops=2,closes=1,exclusions=1,breaks=1"));
    const Allowance dropped = all.after(Choice::drop_b);
    EXPECT_TRUE(all.covers(all));
    EXPECT_TRUE(all.covers(dropped));
    EXPECT_FALSE(dropped.covers(all));
    const Allowance sent = all.after(Choice::send_a);
    EXPECT_FALSE(sent.permits(Choice::send_a));
    EXPECT_FALSE(sent.covers(dropped));
    EXPECT_FALSE(dropped.covers(sent));
    // The budget allows one break of either kind, so using one rules out the other.
    EXPECT_FALSE(all.after(Choice::close_a).permits(Choice::exclude_b));
    EXPECT_TRUE(all.after(Choice::close_a).covers(all.after(Choice::exclude_b)));
}

TEST(StateGraph, GoesOnOnlyWhereThereIsMoreToBeFound) {
    const Allowance more(budget_of("drops=2"));
    const Allowance less = more.after(Choice::drop_a);
    const Allowance other(budget_of("rotations=1"));
    StateGraph graph;
    const std::uint32_t steps =
        1U << static_cast<unsigned>(Choice::deliver_a) | 1U << static_cast<unsigned>(Choice::wait);
    const StateGraph::Index alone = graph.add({.core = 7}, steps).state;
    const StateGraph::Index beside = graph.add({.core = 7, .copy = 3}, steps).state;
    EXPECT_FALSE(graph.add({.core = 7}, steps).is_new);
    EXPECT_NE(alone, beside);
    graph.successor(alone, Choice::wait) = beside;
    EXPECT_EQ(graph.successor(alone, Choice::deliver_a), 0U);
    EXPECT_EQ(graph.successor(alone, Choice::wait), beside);

    EXPECT_TRUE(graph.meet(alone, less));
    EXPECT_FALSE(graph.meet(alone, less));
    EXPECT_TRUE(graph.meet(alone, more));
    EXPECT_FALSE(graph.meet(alone, less));
    EXPECT_TRUE(graph.meet(alone, other));
    EXPECT_TRUE(graph.meet(beside, more));  // the copy may arrive
    const StateGraph::Index without = graph.add({.core = 8}, steps).state;
    EXPECT_TRUE(graph.meet(graph.add({.core = 8, .copy = 3}, steps).state, more));
    EXPECT_FALSE(graph.meet(without, more));  // or may never arrive
}

// A multi-page vector and a number, both in snapshot memory.
class SnapshotMemoryTest : public testing::Test {
protected:
    static constexpr std::size_t kNumbers = 20'000;

    SnapshotMemoryTest() {
        {
            const SnapshotMemory::Use use(memory);
            numbers = new std::vector<int>(kNumbers, 1);
            after = new int(1);
        }
        memory.freeze();
    }

    SnapshotMemory memory;
    std::vector<int>* numbers = nullptr;
    int* after = nullptr;
    SnapshotMemory::Snapshot first;
    SnapshotMemory::Snapshot second;
};

TEST_F(SnapshotMemoryTest, BringsBackWhatWasThereWhereItWas) {
    EXPECT_TRUE(SnapshotMemory::holds(numbers));
    EXPECT_TRUE(SnapshotMemory::holds(numbers->data()));
    memory.save(first);
    const int* const place = numbers->data();
    const std::size_t bytes = memory.bytes();
    {
        const SnapshotMemory::Use use(memory);
        numbers->assign(kNumbers + 1, 7);
    }
    EXPECT_GT(memory.bytes(), bytes);
    memory.restore(first);
    EXPECT_EQ(*numbers, std::vector<int>(kNumbers, 1));
    EXPECT_EQ(numbers->data(), place);
    EXPECT_EQ(memory.bytes(), bytes);
}

TEST_F(SnapshotMemoryTest, WhatIsWrittenOnlyAfterASnapshotIsBroughtBackToo) {
    memory.save(first);
    (*numbers)[10] = 2;
    memory.save(second);
    (*numbers)[11'000] = 3;  // another page
    (*numbers)[200] = 4;     // another block
    *after = 5;
    memory.restore(second);
    EXPECT_EQ((*numbers)[10], 2);
    EXPECT_EQ((*numbers)[11'000], 1);
    EXPECT_EQ((*numbers)[200], 1);
    EXPECT_EQ(*after, 1);
    memory.restore(first);
    EXPECT_EQ(*numbers, std::vector<int>(kNumbers, 1));
    memory.restore(second);
    EXPECT_EQ((*numbers)[10], 2);
}

TEST_F(SnapshotMemoryTest, ASnapshotHoldsWhatHasBeenWrittenAnywhere) {
    for (std::size_t i = 0; i < kNumbers; i += 61) {
        (*numbers)[i] = static_cast<int>(i);
    }
    *after = 2;
    const std::vector<int> written(*numbers);
    memory.save(first);
    memory.reset();
    EXPECT_EQ(*numbers, std::vector<int>(kNumbers, 1));
    EXPECT_EQ(*after, 1);
    memory.restore(first);
    EXPECT_EQ(*numbers, written);
    EXPECT_EQ(*after, 2);
}

TEST_F(SnapshotMemoryTest, WhatIsAllocatedLaterIsInASnapshotToo) {
    std::vector<int>* later = nullptr;
    {
        const SnapshotMemory::Use use(memory);
        later = new std::vector<int>{1, 2, 3};
    }
    memory.save(first);
    later->front() = 7;
    memory.restore(first);
    EXPECT_EQ(*later, (std::vector<int>{1, 2, 3}));
}

TEST_F(SnapshotMemoryTest, AWriteToWhereNothingLiesStillEndsTheProcess) {
    GTEST_FLAG_SET(death_test_style, "threadsafe");
    volatile std::uintptr_t nowhere = 64;  // opaque to the compiler, which would reject the write
    EXPECT_DEATH(*reinterpret_cast<volatile int*>(nowhere) = 1, "");
}

#ifdef BOWLINE_MUTANTS

struct Broken {
    protocol::Mutant mutant;
    const char* budget;
};

class ExhaustiveMutants : public testing::TestWithParam<Broken> {
protected:
    ~ExhaustiveMutants() override { protocol::activate(protocol::Mutant::none); }
};

TEST_P(ExhaustiveMutants, AreFoundWithAPathThatShowsThem) {
    const ExhaustiveBudget budget = budget_of(GetParam().budget);
    protocol::activate(GetParam().mutant);
    const ExhaustiveResult result = explore_exhaustively({.budget = budget});
    ASSERT_NE(result.violation, "");
    EXPECT_EQ(replay_path(budget, result.path, [](const std::string&) {}), result.violation);
    protocol::activate(protocol::Mutant::none);
    EXPECT_EQ(replay_path(budget, result.path, [](const std::string&) {}).find("message"), std::string::npos);
}

INSTANTIATE_TEST_SUITE_P(
    Rules, ExhaustiveMutants,
    testing::Values(
        Broken{protocol::Mutant::r3_guess_first, "messages_a=2,drops=1,delays=1"},
        Broken{protocol::Mutant::r5_no_tombstone, "messages_a=2,drops=1,delays=1,closes=1,breaks=1"},
        Broken{protocol::Mutant::r4_any_conn_ack, "messages_a=2,drops=1,delays=1,closes=1,breaks=1,rotations=1"},
        Broken{protocol::Mutant::r5_dirty_taken_clean, "messages_a=2,drops=1,delays=1,forgets=1,breaks=1"},
        Broken{protocol::Mutant::r12_acked_is_handled, "messages_a=2,drops=1,closes=1,breaks=1,stalls=1"},
        Broken{protocol::Mutant::r13_withdraws_sent, "messages_a=2,drops=1,delays=1,withdrawals=2"},
        Broken{protocol::Mutant::r13_reported_again, "messages_a=2,drops=1,exclusions=1,breaks=1,withdrawals=2"}),
    [](const auto& test) { return std::string(protocol::name_of(test.param.mutant)); });

#endif

}  // namespace
}  // namespace bowline::sim
