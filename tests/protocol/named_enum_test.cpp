#include "protocol/named_enum.hpp"

#include <cstdint>

#include <gtest/gtest.h>

namespace bowline::protocol {
namespace {

// clang-format off
BOWLINE_NAMED_ENUM(Colour, std::uint8_t,
    red,  ///< a comment, with a comma
    // A comment of its own.
    light_green,
    blue,
)
// clang-format on

TEST(NamedEnum, NamesEachEnumeratorAndNothingElse) {
    EXPECT_STREQ(name_of(Colour::red), "red");
    EXPECT_STREQ(name_of(Colour::light_green), "light_green");
    EXPECT_STREQ(name_of(Colour::blue), "blue");
    EXPECT_STREQ(name_of(static_cast<Colour>(3)), "unknown");
    EXPECT_STREQ(name_of(static_cast<Colour>(255)), "unknown");
}

}  // namespace
}  // namespace bowline::protocol
