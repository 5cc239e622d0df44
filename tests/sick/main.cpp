// With BOWLINE_MUTANT, the engines have that bug.
#include <cstdio>
#include <cstdlib>

#include <gtest/gtest.h>

#include "protocol/mutant_list.hpp"

int main(int count, char** words) {
    testing::InitGoogleTest(&count, words);
    if (const char* const name = std::getenv("BOWLINE_MUTANT"); name != nullptr && !bowline::protocol::activate(name)) {
        static_cast<void>(std::fprintf(stderr, "this build has no mutant '%s'\n", name));
        return 2;
    }
    return RUN_ALL_TESTS();
}
