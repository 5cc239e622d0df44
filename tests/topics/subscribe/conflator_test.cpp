#include "topics/subscribe/conflator.hpp"

#include <cstddef>
#include <cstdint>
#include <memory_resource>
#include <optional>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/topics/records.hpp"

namespace bowline::topics {
namespace {

using protocol::Duration;

class Conflating : public testing::Test {
protected:
    using Numbers = std::vector<std::uint64_t>;

    void push(std::optional<std::uint64_t> key, std::size_t size = 8) {
        const auto word = protocol::topics::RecordWord::of(size, key.has_value());
        std::vector<std::byte> record(word.size());
        protocol::wire::store_le32(record.data(), word.value);
        protocol::wire::store_le64(&record[4], key.value_or(0));
        protocol::wire::store_le64(&record[word.message_offset()], ++last);
        conflator.push(now,
                       {.bytes = record.data(), .number = last, .size = static_cast<std::uint32_t>(record.size())});
    }
    Numbers take(std::size_t most = SIZE_MAX) {
        Numbers numbers;
        while (numbers.size() < most && !conflator.empty()) {
            dropped += conflator.conflate(now);
            const Item item = conflator.pop();
            numbers.push_back(item.is_message() ? protocol::wire::load_le64(item.first_message().bytes) : 0);
        }
        return numbers;
    }

    protocol::Time now = protocol::Time() + Duration::s(1);
    Conflator conflator{Duration::ms(10), std::pmr::new_delete_resource()};
    std::uint64_t last = 0;
    std::uint64_t dropped = 0;
};

// Guards R31.
TEST_F(Conflating, DropsNothingBeforeTheLag) {
    push(1);
    push(1);
    now = now + Duration::ms(9);
    EXPECT_EQ(take(), (Numbers{1, 2}));
    EXPECT_EQ(dropped, 0U);
}

// Guards R31.
TEST_F(Conflating, KeepsEventsUnkeyedMessagesAndTheNewestOfEachKeyInOrder) {
    push(1);
    push({});
    push(2);
    conflator.push(now, {.kind = Item::Kind::gap});
    push(1);
    now = now + Duration::ms(10);
    EXPECT_EQ(take(), (Numbers{2, 3, 0, 4}));
    EXPECT_EQ(dropped, 1U);
}

// Guards R31.
TEST_F(Conflating, AKeyThatChangesAllTheTimeIsShownInEachPass) {
    for (std::uint64_t key = 1; key <= 4; ++key) {
        push(key);
    }
    Numbers shown;
    for (std::uint64_t key = 1; key <= 4; ++key) {
        now = now + Duration::ms(10);
        shown.push_back(take(1).at(0));
        push(key);
        push(4);
    }
    EXPECT_EQ(shown, (Numbers{1, 2, 3, 4}));
}

TEST_F(Conflating, MemoryGrowsWithTheKeysAndNotWithTheMessages) {
    push(0);
    now = now + Duration::ms(10);
    for (std::uint64_t count = 0; count < 10'000; ++count) {
        push(count % 10, 1000);
    }
    EXPECT_GT(conflator.conflate(now), 9000U);
    EXPECT_EQ(take().size(), 10U);
}

TEST_F(Conflating, IsFullOnlyOfMessagesThatItMayNotDrop) {
    while (!conflator.is_full()) {
        push({}, 1U << 20U);
    }
    EXPECT_EQ(last, 64U);
    EXPECT_EQ(take(1), Numbers{1});
    EXPECT_FALSE(conflator.is_full());
}

}  // namespace
}  // namespace bowline::topics
