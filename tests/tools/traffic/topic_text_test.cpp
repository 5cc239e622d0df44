#include "tools/traffic/topic_text.hpp"

#include <optional>

#include <gtest/gtest.h>

namespace bowline::tools {
namespace {

TEST(TopicText, APositionIsReadBackWhateverItsNames) {
    EXPECT_EQ(format_position({"feed", "md.xnas", 0xAB, 7}), "feed:md.xnas:00000000000000ab:7");
    for (const TopicPosition& given : {TopicPosition{"feed", "md.xnas", 0xAB, 7}, TopicPosition{"feed", "a:b:1", 1, 2},
                                       TopicPosition{"fe80::1", "a:b", ~0ULL, 1}}) {
        const TopicPosition read = parse_position(format_position(given)).value_or(TopicPosition());
        EXPECT_EQ(read.publisher, given.publisher);
        EXPECT_EQ(read.topic, given.topic);
        EXPECT_EQ(read.epoch, given.epoch);
        EXPECT_EQ(read.next, given.next);
    }
}

TEST(TopicText, WhatIsNoPositionIsRefused) {
    for (const char* text : {"", "7", "1:7", "md:1:7", ":md:1:7", "feed::1:7", "feed:md.*:1:7", "feed:md:x:7",
                             "feed:md:1:0", "feed:md:1:-1", "feed:md:1:7 ", "fe\ted:md:1:7"}) {
        EXPECT_FALSE(parse_position(text).has_value()) << text;
    }
}

TEST(TopicText, AKeyIsTheFirstFieldAsANumberOrItsHash) {
    EXPECT_EQ(key_of_line("700 101.5"), 700U);
    EXPECT_EQ(key_of_line("0"), 0U);
    EXPECT_NE(key_of_line("0700 101.5"), 700U);
    for (const char* line : {"a", "a 1", "a\t2", "a,3 4"}) {
        EXPECT_EQ(key_of_line(line), 0xAF63DC4C8601EC8CU) << line;  // a test vector of FNV-1a
    }
}

}  // namespace
}  // namespace bowline::tools
