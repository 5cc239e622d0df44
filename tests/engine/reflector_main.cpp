// The main function of test programs that are their own Reflector.
#include <gtest/gtest.h>

#include "tests/engine/reflector.hpp"

int main(int argc, char** argv) {
    if (bowline::tests::Reflector::is_asked(argc, argv)) {
        return bowline::tests::Reflector::run(argv);
    }
    testing::InitGoogleTest(&argc, argv);
    return RUN_ALL_TESTS();
}
