#include "protocol/check.hpp"

#include <array>
#include <span>
#include <utility>

#include <gtest/gtest.h>
#include <unistd.h>

namespace bowline::protocol {
namespace {

void say() noexcept { static_cast<void>(!::write(STDERR_FILENO, "what led to it\n", 15)); }

TEST(CheckDeathTest, SaysWhatDoesNotHoldAndCallsTheHook) {
    EXPECT_DEATH(
        {
            on_check_failed(say);
            BOWLINE_CHECK(1 + 1 == 3);
        },
        "1 \\+ 1 == 3 does not hold at .*check_test.cpp.*\nwhat led to it");
}

TEST(CheckDeathTest, TheStandardLibraryChecksItsBoundsWheneverAssertionsAreOn) {
    bool has_assertions = false;
    BOWLINE_DCHECK(!std::exchange(has_assertions, true));
    struct Own {};  // so that the linker cannot take the operator from another unit
    const std::array<Own, 2> both{};
    if (has_assertions) {
        EXPECT_DEATH(static_cast<void>(std::span(both).first(1)[1]), "Assertion");
    }
}

}  // namespace
}  // namespace bowline::protocol
