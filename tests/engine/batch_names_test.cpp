#include "engine/c/batch_names.hpp"

#include <string>

#include <gtest/gtest.h>

namespace bowline::c_abi {
namespace {

TEST(BatchNames, NumbersRunOutWithoutHarmToNamesInUse) {
    BatchNames names(8);
    const char* const first = names.text_of(names.number_of_topic("first"));
    const std::uint32_t busy = names.number_of_topic("busy");
    for (int day = 0; day != 100; ++day) {
        const std::string name = "day." + std::to_string(day);
        const std::uint32_t number = names.number_of_topic(name);
        ASSERT_LE(number, 8U);
        ASSERT_EQ(names.number_of_topic("busy"), busy);
        ASSERT_EQ(names.text_of(number), name);
    }
    EXPECT_EQ(names.text_of(names.number_of("first")), first);
    EXPECT_EQ(names.text_of(9), nullptr);
}

}  // namespace
}  // namespace bowline::c_abi
