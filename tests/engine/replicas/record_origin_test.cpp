#include "engine/replicas/record_origin.hpp"

#include <gtest/gtest.h>

#include "origin_drill.hpp"

namespace bowline::engine::test {
namespace {

// Guards R35.
TEST(RecordOrigin, AStrayMemberMakesNoSecondLeader) { EXPECT_EQ(drill_stray_member(), ""); }

TEST(RecordOrigin, ARecordThatIsCreatedAgainReplacesTheCopy) {
    EtcdWithRecord restored{.id = {"b/4"}, .named = {"a/1"}};
    RecordOrigin replica;
    EXPECT_FALSE(restored.read(replica));
    EXPECT_FALSE(replica.has_had_record());
    EXPECT_TRUE(restored.claim(replica, 0));
    EXPECT_TRUE(replica.has_had_record());
}

TEST(RecordOrigin, AnUnnamedRecordCountsInTheNextClusterOnlyOnceItIsWrittenThere) {
    RecordOrigin replica;
    EXPECT_TRUE(replica.on_answer({"a/1"}, {}, 7));
    EXPECT_FALSE(replica.on_answer({"b/4"}, {}, 7));
    EXPECT_FALSE(replica.on_answer({"b/4"}, {}, 7));
    EXPECT_TRUE(replica.on_answer({"b/4"}, {}, 8));
}

}  // namespace
}  // namespace bowline::engine::test
