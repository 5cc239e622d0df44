#include "protocol/joined.hpp"

#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace bowline::protocol {
namespace {

TEST(Joined, PutsTheSeparatorBetweenTextsOrNumbers) {
    EXPECT_EQ(joined(std::vector<std::string>(), ", "), "");
    EXPECT_EQ(joined(std::vector<std::string>{"a", "b"}, ", "), "a, b");
    EXPECT_EQ(joined(std::vector<int>{65, 2}, ","), "65,2");
    EXPECT_EQ(joined(std::vector<std::string>{"a", "bc"}, " ", [](const std::string& it) { return it.size(); }), "1 2");
}

}  // namespace
}  // namespace bowline::protocol
