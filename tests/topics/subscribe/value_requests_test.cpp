#include "topics/subscribe/value_requests.hpp"

#include <array>
#include <cstdint>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using ValueRequestsTest = SubscriberPartsTest;

TEST_F(ValueRequestsTest, AsksForTheValuesOfAddedKeysAfterTheEarlierRequest) {
    Feed& feed = started({.pattern = {}, .positions = {}, .keys = {{1}}, .wants_initial_values = true});
    receive(feed, 1);
    side.add_keys(id, std::array<std::uint64_t, 1>{2});
    EXPECT_EQ(told(), (Kinds{Item::Kind::message, Item::Kind::keys_added}));
    side.requests.serve();
    side.requests.serve();
    ASSERT_EQ(sent(), Sent{FrameKind::value_request});
    EXPECT_EQ(last<ValueRequestFrame>().before, 1U);
    side.requests.on_values_end(kSelf, ValuesEndFrame{.token = last<ValueRequestFrame>().token, .end = 1});
    side.requests.serve();
    ASSERT_EQ(sent(), Sent{FrameKind::value_request});
    EXPECT_EQ(last<ValueRequestFrame>().before, 2U);
}

}  // namespace
}  // namespace bowline::topics::test
