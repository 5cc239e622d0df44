#include "protocol/check.hpp"

#include <array>
#include <span>
#include <type_traits>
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

// Clang 14 needs a flag for this: see meson.build.
TEST(Check, TheStandardLibraryKnowsRunTimeFromCompileTime) {
    constexpr auto is_compile_time = [] {
        if (std::is_constant_evaluated()) {
            return 1;
        }
        return 0;
    };
    static_assert(is_compile_time() == 1);
    EXPECT_EQ(is_compile_time(), 0);
}

}  // namespace
}  // namespace bowline::protocol
