#include "topics/publish/message_writer.hpp"

#include <cstddef>
#include <cstdint>
#include <map>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using MessageWriterTest = PublisherPartsTest;

TEST_F(MessageWriterTest, SaysWhyItRefusesAMessage) {
    Topic& topic = publish();
    EXPECT_EQ(send(topic, topic.message_max + 1), Refusal::too_large);
    for (std::uint64_t key = 0; key != kShape.keys_max; ++key) {
        EXPECT_EQ(send(topic, 8, key), Refusal::none);
    }
    EXPECT_EQ(send(topic, 8, kShape.keys_max), Refusal::too_many_keys);
    side.table.close(topic);
    EXPECT_EQ(send(topic), Refusal::closed);
    EXPECT_EQ(topic.writer.next_number(), kShape.keys_max + 1);
}

// Guards R48.
TEST_F(MessageWriterTest, KeysComeAndGoInTheSameSlots) {
    Topic& topic = publish();
    std::map<std::uint64_t, std::uint64_t> alive;
    std::uint64_t state = 1;
    for (std::uint64_t step = 0; step != 20'000; ++step) {
        state = state * 6'364'136'223'846'793'005U + 1;
        std::uint64_t key = step / 4 + (state >> 61U);
        if ((state >> 40U) % 2 == 0) {
            key = (state >> 41U) % 2 == 0 || alive.empty() ? key : alive.begin()->first;
            ASSERT_EQ(side.writer.make_room_to_retire(topic, 0), Refusal::none);
            side.writer.retire(topic, key, {}, 0);
            alive.erase(key);
            ASSERT_FALSE(topic.writer.find_slot(key));
        } else if (alive.size() == kShape.keys_max && !alive.contains(key)) {
            ASSERT_EQ(send(topic, 8, key), Refusal::too_many_keys);
        } else {
            alive[key] = topic.writer.next_number();
            ASSERT_EQ(send(topic, 8, key), Refusal::none);
        }
        ASSERT_EQ(topic.writer.view().keys_in_use(), alive.size());
        for (const auto& [its_key, number] : alive) {
            ASSERT_EQ(topic.writer.view().number_in(topic.writer.find_slot(its_key).value()), number);
        }
    }
}

TEST_F(MessageWriterTest, AnEarlierReleaseFindsOnlyTheLastMessageOfAKey) {
    Topic& topic = publish();
    EXPECT_EQ(side.writer.make_room_to_retire(topic, topic.message_max - 111), Refusal::too_large);
    ASSERT_EQ(side.writer.make_room_to_retire(topic, topic.message_max - 112), Refusal::none);
    const std::byte* const record = topic.writer.next_record();
    side.writer.retire(topic, 5, bytes_of("end"), 9);
    EXPECT_TRUE(protocol::topics::retires_key(record) && protocol::topics::Notices::of(record).empty());
    EXPECT_EQ(protocol::topics::word_of(record).value, 0xBC00'0000U + 3 + 8 + 96);
    EXPECT_EQ(record[4 + 8 + 3 + 8 + 95], std::byte{1});
    EXPECT_EQ(protocol::topics::submission_of(record).value().name, "");
}

}  // namespace
}  // namespace bowline::topics::test
