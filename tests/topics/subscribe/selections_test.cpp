#include "topics/subscribe/selections.hpp"

#include <array>
#include <cstdint>
#include <vector>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using SelectionsTest = PartsTest;

TEST_F(SelectionsTest, ReturnsOnlyTheKeysThatChange) {
    Selections selections(node);
    Interest interest{.pattern = "md", .positions = {}, .keys = {{1, 2}}};
    selections.add(4, interest);
    EXPECT_EQ(*selections.add_keys(4, std::array<std::uint64_t, 2>{2, 3}), std::pmr::vector<std::uint64_t>{3});
    EXPECT_EQ(*selections.remove_keys(4, std::array<std::uint64_t, 2>{1, 9}), std::pmr::vector<std::uint64_t>{1});
    EXPECT_EQ(selections.key_count(), 2U);
    EXPECT_EQ(selections.find(4)->version, 1U);
    EXPECT_EQ(selections.find(5), nullptr);
    selections.check_invariants();
}

}  // namespace
}  // namespace bowline::topics::test
