#include "tools/manual/roff.hpp"

#include <gtest/gtest.h>

namespace bowline::tools {
namespace {

TEST(Roff, NothingInATextIsTakenForARequestOrAnEscape) {
    EXPECT_EQ(roff(".TH\n.B a\\fB"), "\\&.TH\n\\&.B a\\efB");
    EXPECT_EQ(roff("'quoted' ~ ^"), "\\(aqquoted\\(aq \\(ti \\(ha");
}

TEST(Roff, WhatStandsInBackquotesIsBoldAndCanBeCopied) {
    EXPECT_EQ(roff("say `--size 5`."), "say \\fB\\-\\-size 5\\fR.");
}

}  // namespace
}  // namespace bowline::tools
