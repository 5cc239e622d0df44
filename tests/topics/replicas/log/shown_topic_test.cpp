#include "topics/replicas/log/shown_topic.hpp"

#include <gtest/gtest.h>

#include "../lone_replica.hpp"
#include "dataplane/topics/held_cursor.hpp"

namespace bowline::topics::replicas::test {
namespace {

TEST(ShownTopic, HasOnlyWhatIsCommitted) {
    LoneReplica it;
    it.begin_epoch();
    it.append(5);
    ReplicaLog& log = it.self.log();
    log.show(it.now, 3);
    EXPECT_EQ(log.shown().last(), 3U);
    EXPECT_EQ(log.summary().number(), 3U);
    log.show(it.now, 5);
    EXPECT_EQ(log.shown().last(), 5U);
    log.shown().check_invariants();
    log.shown().close();
    EXPECT_FALSE(log.shown().is_open());
}

TEST(ShownTopic, CopiesRunsAndKeyedRecordsAcrossSegments) {
    using protocol::topics::RecordWord;
    LoneReplica it;
    it.begin_epoch();
    ReplicaLog& log = it.self.log();
    log.show(it.now, 0);
    Topic& shown = *it.node.publishing.table.topics().front();
    dataplane::topics::HeldCursor reader(shown.writer.view());
    const auto word_for = [](std::uint64_t number) { return RecordWord::of(8 + number % 90, number % 11 == 0, true); };
    for (std::uint64_t number = 1; number <= 3000; ++number) {
        const RecordWord word = word_for(number);
        std::byte* const record = it.node.publishing.writer.reserve(log.stage(), word);
        ASSERT_NE(record, nullptr);
        protocol::wire::store_le64(record + RecordWord::kBytes, 5);  // the key, if it has one
        protocol::wire::store_le64(record + word.message_offset(), number);
        it.node.publishing.writer.commit_record(log.stage(), word, std::nullopt);
        if (number % 50 != 0) {
            continue;
        }
        it.settle();
        log.show(it.now, number - 3);
        ASSERT_EQ(log.shown().last(), number - 3);
        while (reader.number() <= number - 3) {
            const auto one = reader.take(reader.number() + 1, SIZE_MAX);
            ASSERT_EQ(protocol::topics::word_of(one.records.data()).value, word_for(one.first).value);
            ASSERT_EQ(protocol::wire::load_le64(&one.records[word_for(one.first).message_offset()]), one.first);
        }
    }
    EXPECT_GT(shown.writer.view().oldest_number(), 1U);
    EXPECT_EQ(shown.writer.view().number_in(*shown.writer.find_slot(5)), 2992U);
    EXPECT_EQ(log.summary().number(), 2997U);
}

}  // namespace
}  // namespace bowline::topics::replicas::test
