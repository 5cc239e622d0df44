#include "protocol/topics/names.hpp"

#include <string>

#include <gtest/gtest.h>

namespace bowline::protocol::topics {
namespace {

TEST(TopicNames, AreDottedPrintableAndBounded) {
    EXPECT_EQ(fault_of_name("md.xnas-1/A"), nullptr);
    EXPECT_EQ(fault_of_name(std::string(kNameBytesMax, 'a')), nullptr);
    EXPECT_STREQ(fault_of_name(std::string(kNameBytesMax + 1, 'a')), "is longer than 127 characters");
    for (const char* const name : {"", ".", ".a", "a.", "a..b", "a b", "a\n", "\xC3\xA4", "a.*", "a.>", "a*"}) {
        EXPECT_NE(fault_of_name(name), nullptr) << name;
    }
    EXPECT_NE(fault_of_name(std::string("a\0b", 3)), nullptr);
}

TEST(TopicNames, WildcardsAreWholeParts) {
    for (const char* const pattern : {"*", ">", "a.*.c", "*.>", "a"}) {
        EXPECT_EQ(fault_of_pattern(pattern), nullptr) << pattern;
    }
    for (const char* const pattern : {"a*", "a.**", ">.a", "a.>.>", "a.>b"}) {
        EXPECT_NE(fault_of_pattern(pattern), nullptr) << pattern;
    }
}

TEST(TopicNames, StarIsOnePartAndArrowAtLeastOne) {
    EXPECT_TRUE(matches("md.x", "md.x"));
    EXPECT_FALSE(matches("md.x", "md.xy"));
    EXPECT_FALSE(matches("md", "md.x"));
    EXPECT_TRUE(matches("*.x", "md.x"));
    EXPECT_FALSE(matches("md.*", "md"));
    EXPECT_FALSE(matches("md.*", "md.x.y"));
    EXPECT_TRUE(matches("md.>", "md.x.y"));
    EXPECT_FALSE(matches("md.>", "md"));
    EXPECT_TRUE(matches(">", "md"));
}

}  // namespace
}  // namespace bowline::protocol::topics
