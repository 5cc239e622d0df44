#include "topics/ingest/ingest.hpp"

#include <array>
#include <cstddef>
#include <cstdint>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using IngestTest = PublisherPartsTest;

TEST_F(IngestTest, AStopReportsWhatTheTopicHasNoRoomFor) {
    constexpr std::uint32_t kDatagrams = 100;
    Topic& topic = read({.hold_for = {"self"}, .has_timestamps = true});
    IngestSettings settings;
    settings.format.kind = dataplane::ingest::Format::Kind::mdp3;
    settings.lines = {"a"};
    Ingest ingest(now, node, side.writer, topic, settings,
                  dataplane::LargeBuffer(dataplane::ingest::Arbiter::bytes_for(1, 1U << 20U)));
    std::array<std::byte, 900> bytes{};
    for (std::uint32_t number = 1; number <= kDatagrams; ++number) {
        protocol::wire::store_le32(bytes.data(), number);
        ingest.on_datagram({.bytes = bytes.data(), .at = now, .size = bytes.size()}, 0, now,
                           Ingest::Phase::after_reading);
    }
    ASSERT_TRUE(ingest.is_blocked());
    const std::uint64_t unpublished = topic.writer.next_number();

    ingest.stop();
    EXPECT_EQ(told(), Kinds{Item::Kind::ingest_gap});
    EXPECT_EQ(last_item.number, unpublished);
    EXPECT_EQ(last_item.second, kDatagrams);
    EXPECT_EQ(ingest.figures(now).missed, kDatagrams + 1 - unpublished);
    EXPECT_FALSE(ingest.has_waiting());
    EXPECT_EQ(topic.closing.unpublished.first, unpublished);
}

}  // namespace
}  // namespace bowline::topics::test
