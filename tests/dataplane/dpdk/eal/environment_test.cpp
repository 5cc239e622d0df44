#include "dataplane/dpdk/eal/environment.hpp"

#include <cstdlib>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <unistd.h>

namespace bowline::dataplane::dpdk {
namespace {

std::vector<std::string> entries_of(char* const* array) {
    std::vector<std::string> entries;
    for (; *array != nullptr; ++array) {
        entries.emplace_back(*array);
    }
    return entries;
}

TEST(ExpectedVariables, KeepEveryArrayThatAnotherThreadMayBeReading) {
    char** const first = environ;
    const std::vector<std::string> before = entries_of(first);
    const ExpectedVariables expected{"BOWLINE_TEST_A=1", "BOWLINE_TEST_B=1"};
    char** const second = environ;
    const std::vector<std::string> during = entries_of(second);
    EXPECT_EQ(during.size(), before.size() + 2);

    setenv("BOWLINE_TEST_A", "1", 1);
    setenv("BOWLINE_TEST_B", "1", 1);
    EXPECT_EQ(environ, second);
    expected.remove_all();

    EXPECT_EQ(entries_of(environ), before);
    EXPECT_EQ(entries_of(first), before);
    EXPECT_EQ(entries_of(second), during);
}

TEST(ExpectedVariables, KeepTheProgramsOwnAndOnRequestThoseThatTheLibraryHasSet) {
    setenv("BOWLINE_TEST_OWN", "own", 1);
    const ExpectedVariables expected{"BOWLINE_TEST_OWN=1", "BOWLINE_TEST_O=1", "BOWLINE_TEST_UNUSED=1"};
    setenv("BOWLINE_TEST_O", "1", 1);
    expected.remove_unused();
    EXPECT_STREQ(std::getenv("BOWLINE_TEST_O"), "1");
    EXPECT_EQ(std::getenv("BOWLINE_TEST_UNUSED"), nullptr);
    expected.remove_all();
    EXPECT_EQ(std::getenv("BOWLINE_TEST_O"), nullptr);
    EXPECT_STREQ(std::getenv("BOWLINE_TEST_OWN"), "own");
    unsetenv("BOWLINE_TEST_OWN");
}

}  // namespace
}  // namespace bowline::dataplane::dpdk
