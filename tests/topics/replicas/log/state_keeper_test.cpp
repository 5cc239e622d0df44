#include "topics/replicas/log/state_keeper.hpp"

#include <cstdint>
#include <optional>

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

/// The replica's own keeper stays idle, since nothing settles.
class StateKeeperTest : public testing::Test {
public:
    static constexpr Duration kEvery = Duration::s(60);

    void TearDown() override { keeper->check_invariants(); }

    void open(OpenedCopy opened = {}, std::uint64_t retain_bytes = 0, Duration retain_age = {}) {
        it.emplace(retain_bytes, retain_age);
        opened.state.log = it->files().writer.lock()->id();
        keeper.emplace(it->files(), opened, kEvery);
    }
    /// Returns whether it tries to store after that time.
    bool stores_after(Duration time) {
        it->pass(time);
        keeper->store_if_due(it->now, summary);
        const bool has_tried = it->run_jobs();
        keeper->collect(it->now);
        return has_tried;
    }
    bool stores_point(std::uint64_t number, std::uint64_t history = kEpochsPerHistory) {
        keeper->store({.history = history, .number = number}, false);
        return it->run_jobs();
    }
    /// The last message that the summary on the disk covers.
    std::uint64_t on_disk() { return *first_unsummarized(it->disk, it->path()) - 1; }

    std::optional<LoneReplica> it;
    std::optional<StateKeeper> keeper;
    Summary summary;
};

// Guards R38.
TEST_F(StateKeeperTest, StoresAChangedSummaryOnceInAPeriodAndCountsItOnlyThen) {
    open();
    EXPECT_TRUE(stores_after({}));
    summary.skip_to(6);
    EXPECT_FALSE(stores_after(kEvery - Duration::ns(1)));
    keeper->store_if_due(it->now + Duration::ns(1), summary);
    summary.skip_to(9);
    keeper->collect(it->now);
    EXPECT_EQ(keeper->durable_number(), 0U);
    EXPECT_TRUE(stores_after(kEvery * 2));
    EXPECT_EQ(keeper->durable_number(), 5U);
    EXPECT_EQ(on_disk(), 5U);
    EXPECT_TRUE(stores_after({}));
    EXPECT_EQ(on_disk(), 8U);
    EXPECT_FALSE(stores_after(kEvery * 2));
}

// Guards R38.
TEST_F(StateKeeperTest, StoresWithinHalfOfEachLimitOfRetention) {
    open({}, 1'000'000, Duration::s(10));
    EXPECT_TRUE(stores_after({}));
    summary.skip_to(2);
    keeper->count(500'000);
    EXPECT_FALSE(stores_after({}));
    keeper->count(1);
    EXPECT_TRUE(stores_after({}));
    summary.skip_to(3);
    EXPECT_FALSE(stores_after(Duration::s(4)));
    EXPECT_TRUE(stores_after(Duration::s(1)));
}

TEST_F(StateKeeperTest, OnAFullDiskItPausesBetweenAttemptsAndEstablishesNothing) {
    open({.writer = {}, .state = {}, .summary = {}, .loss = {}, .must_be_stored = true});
    summary.skip_to(6);
    it->disk.refuse_after(0, journal::Fault::Kind::full);
    EXPECT_TRUE(stores_after({}));
    EXPECT_TRUE(keeper->fault() != nullptr && keeper->fault()->kind == journal::Fault::Kind::full);
    EXPECT_FALSE(keeper->is_established());
    EXPECT_EQ(keeper->durable_number(), 0U);
    it->disk.stop_refusing();
    EXPECT_FALSE(stores_after(Duration::ms(99)));
    EXPECT_TRUE(stores_after(Duration::ms(1)));
    EXPECT_TRUE(keeper->is_established() && keeper->fault() == nullptr && keeper->state().anchor != 0);
    EXPECT_EQ(keeper->durable_number(), 5U);
}

TEST_F(StateKeeperTest, StoresAtOnceOnlyIfTheStateChanges) {
    open({.writer = {}, .state = {}, .summary = {}, .loss = {}, .touched_at = 77});
    EXPECT_TRUE(stores_after({}));
    EXPECT_TRUE(keeper->is_touched());
    for (const bool is_news : {true, false}) {
        keeper->clear_touched();
        EXPECT_EQ(stores_after({}), is_news);
        keeper->set_in_sync_among(3);
        EXPECT_EQ(stores_after({}), is_news);
    }
    EXPECT_FALSE(keeper->is_touched());
    EXPECT_EQ(keeper->state().anchor, 77U);
}

// Guards R38.
TEST_F(StateKeeperTest, ASummaryThatCoversLessHoldsRetentionBeforeItIsStored) {
    open();
    summary.skip_to(10);
    EXPECT_TRUE(stores_after({}));
    Summary shorter;
    shorter.skip_to(4);
    keeper->store_at_end(shorter);
    EXPECT_EQ(keeper->durable_number(), 3U);
    it->run_jobs();
    EXPECT_EQ(on_disk(), 3U);
}

// Guards R41.
TEST_F(StateKeeperTest, StoresEachNewCommitPointOnceUnlessThatFails) {
    open();
    EXPECT_FALSE(stores_point(0));
    EXPECT_TRUE(stores_point(5));
    EXPECT_FALSE(stores_point(5));
    it->disk.refuse_after(0, journal::Fault::Kind::busy);
    EXPECT_TRUE(stores_point(6));
    it->disk.stop_refusing();
    EXPECT_TRUE(stores_point(6));
    EXPECT_FALSE(stores_point(6));
    EXPECT_TRUE(stores_point(6, 2 * kEpochsPerHistory));
}

TEST_F(StateKeeperTest, OnlyTheLastCommitPointIsPostedBehindAnother) {
    open();
    const auto stored_after_second = [this](std::uint64_t first, bool is_last) {
        keeper->store({.number = first}, false);
        keeper->store({.number = first + 1}, is_last);
        it->run_jobs();
        return Words(it->disk.content(it->path() + "/replica.commit"))[5];
    };
    EXPECT_EQ(stored_after_second(10, false), 10U);
    EXPECT_EQ(stored_after_second(20, true), 21U);
}

TEST_F(StateKeeperTest, DeferredWorkStoresTheSummaryAsItWasWhenItBecameDue) {
    open();
    it->node.host.defers_work = true;
    summary.skip_to(6);
    EXPECT_FALSE(stores_after({}) || stores_point(5));
    summary.skip_to(9);
    EXPECT_FALSE(stores_after(kEvery));
    keeper->finish_deferred_work();
    EXPECT_TRUE(stores_after({}));
    EXPECT_EQ(on_disk(), 5U);
    EXPECT_TRUE(static_cast<bool>(it->disk.examine(it->path() + "/replica.commit")));
}

// Guards R44.
TEST_F(StateKeeperTest, SnapshotsHoldRetentionOnlyIfThatIsAskedFor) {
    open();
    keeper->retain_from(7);
    EXPECT_EQ(keeper->retained_from(), UINT64_MAX);
    keeper.emplace(it->files(), OpenedCopy(), kEvery, true);
    EXPECT_EQ(keeper->retained_from(), 1U);
    keeper->retain_from(7);
    EXPECT_EQ(keeper->retained_from(), 7U);
}

}  // namespace
}  // namespace bowline::topics::replicas::test
