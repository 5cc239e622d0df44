#include "engine/etcd/endpoints.hpp"

#include <gtest/gtest.h>

namespace bowline::engine::etcd {
namespace {

Error no_answer() { return {Error::Kind::system, "down"}; }

TEST(EtcdEndpoints, AClusterGoesOnWhereMostOfItsMembersAre) {
    for (const char* const later : {"a/1,2", "a/1,2,4", "a/1,2,3,4,5", "a"}) {
        EXPECT_TRUE(ClusterId{later}.continues({"a/1,2,3"})) << later;
    }
    for (const char* const other : {"a/1", "a/1,4,5", "a/11,12,3", "ab/1,2,3", "b", ""}) {
        EXPECT_FALSE(ClusterId{other}.continues({"a/1,2,3"})) << other;
    }
    EXPECT_TRUE(ClusterId{"a/1,2,3"}.continues({"a/1"}));
    EXPECT_FALSE(ClusterId{"a/1"}.continues({"a/1,2"}));
}

TEST(EtcdEndpoints, AMemberThatHasMissedAReplacementIsNoStray) {
    Endpoints endpoints({"p", "q", "r"});
    EXPECT_TRUE(endpoints.update({ClusterId{"a/1,2,3"}, ClusterId{"a/1,2,4"}, ClusterId{"a/1,2,4"}}).empty());
}

TEST(EtcdEndpoints, AStrayIsReportedOnceAndCountsOnce) {
    Endpoints endpoints({"p", "p", "q", "r"});
    const std::vector<Result<ClusterId>> answers{ClusterId{"b"}, ClusterId{"a"}, ClusterId{"a"}};
    const std::vector<std::string> warnings = endpoints.update(answers);
    ASSERT_EQ(warnings.size(), 1U);
    EXPECT_TRUE(warnings.front().starts_with("p belongs to another etcd cluster (b) than q (a)"));
    EXPECT_TRUE(endpoints.has_majority());
    EXPECT_TRUE(endpoints.is_stray("p"));
    EXPECT_FALSE(endpoints.is_stray("q"));
    EXPECT_TRUE(endpoints.update(answers).empty());
}

TEST(EtcdEndpoints, WithoutAMajorityOnlyASoleMemberIsAStray) {
    Endpoints endpoints({"p", "q", "r"});
    EXPECT_EQ(endpoints.update({ClusterId{"b"}, ClusterId{"a"}, no_answer()}).size(), 2U);
    EXPECT_FALSE(endpoints.has_majority() || endpoints.is_stray("p") || endpoints.is_stray("q"));
    endpoints.update({ClusterId{"a/1"}, ClusterId{"a/1,2,3"}, no_answer()});
    EXPECT_TRUE(endpoints.is_stray("p"));
}

}  // namespace
}  // namespace bowline::engine::etcd
