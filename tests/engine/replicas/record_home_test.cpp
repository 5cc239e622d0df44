#include "engine/replicas/record_home.hpp"

#include <string>

#include <gtest/gtest.h>

namespace bowline::engine {
namespace {

class RecordHome : public ::testing::Test {
protected:
    [[nodiscard]] std::string chosen(std::vector<HomeCandidate> candidates) const {
        candidates.front().is_largest = true;
        const HomeCandidate* const home = choose_home(candidates, search);
        return home != nullptr ? home->id.text : "none";
    }

    HomeSearch search{.endpoints = 3, .has_history = true, .has_waited = true};
    HomeCandidate most{.id = {"a"}, .endpoints = 2};
    HomeCandidate one{.id = {"b/1"}, .endpoints = 1};
};

TEST_F(RecordHome, IsWhereTheLatestRecordNamesItsOwnCluster) {
    one.has_own = true;
    one.versions = {{7, 2}};
    EXPECT_EQ(chosen({one}), "b/1");
    EXPECT_EQ(chosen({most, one}), "b/1");
    most.has_own = true;
    most.versions = one.versions;
    EXPECT_EQ(chosen({most, one}), "a");
    search.home = one.id;
    EXPECT_EQ(chosen({most, one}), "b/1");
    most.versions = {{8, 1}};
    EXPECT_EQ(chosen({most, one}), "a");
}

TEST_F(RecordHome, IsNoMinorityWithABackupEvenForAnEmptyReplica) {
    search.has_history = false;
    one.has_copy = true;
    EXPECT_EQ(chosen({one}), "none");
    one.has_copy = false;
    one.has_unnamed = true;
    EXPECT_EQ(chosen({one}), "none");
    EXPECT_EQ(chosen({most, one}), "a");
}

TEST_F(RecordHome, HalfOfTheEndpointsSufficeForAnUnnamedRecordUnlessTheyAreASoleMember) {
    search.endpoints = 2;
    one.has_unnamed = true;
    EXPECT_EQ(chosen({one}), "none");
    one.id = {"b"};
    EXPECT_EQ(chosen({one}), "b");
}

TEST_F(RecordHome, IsAnEmptyMinorityOnlyForANewReplicaOrAfterARestore) {
    EXPECT_EQ(chosen({one}), "none");
    one.is_prepared = true;
    EXPECT_EQ(chosen({one}), "b/1");
    one.is_prepared = search.has_history = false;
    EXPECT_EQ(chosen({one}), "b/1");
}

TEST_F(RecordHome, IsLeftOnlyForAMajorityAndAfterASilence) {
    search.home = etcd::ClusterId{"c"};
    one.has_own = one.is_prepared = true;
    EXPECT_EQ(chosen({one}), "none");
    EXPECT_EQ(chosen({most}), "a");
    search.has_waited = false;
    EXPECT_EQ(chosen({most}), "none");
    search.home.reset();
    most.has_copy = true;
    EXPECT_EQ(chosen({most}), "none");
}

TEST_F(RecordHome, IsNotChosenByOneNewTopic) {
    most.has_own = one.has_own = true;
    most.versions = {{0, 0}, {7, 2}};
    one.versions = {{9, 1}, {0, 0}};
    EXPECT_EQ(chosen({most, one}), "a");
}

TEST_F(RecordHome, IsNoMinorityThatTheRecordsHaveLeft) {
    one.has_own = one.is_former = one.is_prepared = true;
    EXPECT_EQ(chosen({one}), "none");
}

TEST_F(RecordHome, IsNoBackupBehindASoleEndpointUntilItsRecordsAreDeleted) {
    search.endpoints = 1;
    one.has_copy = true;
    EXPECT_EQ(chosen({one}), "none");
    search.home = most.id;
    EXPECT_EQ(chosen({one}), "none");
    one.has_copy = false;
    EXPECT_EQ(chosen({one}), "b/1");
}

}  // namespace
}  // namespace bowline::engine
