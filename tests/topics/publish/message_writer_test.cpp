#include "topics/publish/message_writer.hpp"

#include <cstdint>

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

}  // namespace
}  // namespace bowline::topics::test
