#include "tools/output/shell_word.hpp"

#include <gtest/gtest.h>

namespace bowline::tools {
namespace {

TEST(ShellWord, QuotesOnlyWhatAShellWouldChange) {
    EXPECT_EQ(shell_word("/run/bowline/a-1.sock"), "/run/bowline/a-1.sock");
    EXPECT_EQ(shell_word(""), "''");
    EXPECT_EQ(shell_word("my desk/$HOME"), "'my desk/$HOME'");
    EXPECT_EQ(shell_word("o'neil"), R"('o'\''neil')");
}

}  // namespace
}  // namespace bowline::tools
