#include "topics/subscribe/intake.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using IntakeTest = SubscriberPartsTest;

TEST_F(IntakeTest, KeepsARecordThatCameInPartsUntilItIsReleased) {
    Feed& feed = started();
    const protocol::topics::RecordWord word = protocol::topics::RecordWord::of(12, false);
    const std::array<std::uint32_t, 4> record{word.value};
    const std::span<const std::byte> bytes = std::as_bytes(std::span(record));
    const auto size = static_cast<std::uint32_t>(bytes.size());
    EXPECT_TRUE(
        side.intake.take(feed, encoded(PartFrame{.number = 1, .record_size = size, .bytes = bytes.first(8)}).frame()));
    EXPECT_FALSE(side.intake.needs_release());
    EXPECT_TRUE(side.intake.take(
        feed, encoded(PartFrame{.number = 1, .record_size = size, .offset = 8, .bytes = bytes.subspan(8)}).frame()));
    EXPECT_EQ(told(), Kinds{Item::Kind::message});
    EXPECT_EQ(last_item.first_message().size, 12U);
    EXPECT_TRUE(side.intake.needs_release());
    side.intake.release();
    EXPECT_FALSE(side.intake.needs_release());
}

}  // namespace
}  // namespace bowline::topics::test
