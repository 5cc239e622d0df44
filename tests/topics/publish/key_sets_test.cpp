#include "topics/publish/key_sets.hpp"

#include <array>
#include <cstdint>
#include <span>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using KeySetsTest = PublisherPartsTest;

TEST_F(KeySetsTest, AnswersWithTheValuesThatAreOlderThanTheStart) {
    Topic& topic = read();
    ASSERT_EQ(send(topic, 8, 1), Refusal::none);
    ASSERT_EQ(send(topic, 8, 2), Refusal::none);
    const std::array<std::uint64_t, 3> keys{1, 2, 3};
    EXPECT_TRUE(side.key_sets.on_value_request(
        kSelf, ValueRequestFrame{.token = 9, .before = 2, .is_last = true, .keys = Words(keys)}));
    EXPECT_EQ(sent(), (Sent{FrameKind::value, FrameKind::values_end}));
    EXPECT_EQ(last<ValuesEndFrame>().end, 3U);
}

TEST_F(KeySetsTest, KeepsASetOnlyForItsStream) {
    const std::array<std::uint64_t, 2> keys{1, 2};
    EXPECT_TRUE(side.key_sets.on_keys(kSelf, KeysFrame{.set = 4, .is_last = true, .keys = Words(keys)}));
    EXPECT_EQ(side.key_sets.find(kSelf, 4)->keys->size(), 2U);
    side.key_sets.on_new_stream(kSelf);
    EXPECT_EQ(side.key_sets.find(kSelf, 4), nullptr);
}

}  // namespace
}  // namespace bowline::topics::test
