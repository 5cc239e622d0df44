#pragma once

#include <chrono>
#include <cstdint>
#include <ostream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace bowline::network {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace): every test here states times
using Duration = std::chrono::nanoseconds;

/// In a world, the devices differ only in their default settings, such as `congestion`.
enum class Device : std::uint8_t { udp, nic };

struct Run {
    Device device = Device::udp;
    std::uint64_t seed = 1;
};

/// Such as `udp_seed1`.
std::ostream& operator<<(std::ostream& out, const Run& run);

/// Each device with seed 1, or with those of BOWLINE_SEEDS.
[[nodiscard]] std::vector<Run> all_runs();

[[nodiscard]] inline double in_ms(Duration time) { return std::chrono::duration<double, std::milli>(time).count(); }
/// Such as `200 µs`.
[[nodiscard]] std::string text_of(Duration time);

/// These print the figure, and fail the test if it is beyond its bound.
void expect_at_most(const std::string& what, double figure, double bound);
void expect_at_least(const std::string& what, double figure, double bound);

}  // namespace bowline::network

// NOLINTBEGIN(bugprone-macro-parentheses): the argument names a class
/// Declares a suite whose cases get each of all_runs() as GetParam().
#define BOWLINE_NETWORK_SUITE(name)                                           \
    class name : public ::testing::TestWithParam<::bowline::network::Run> {}; \
    INSTANTIATE_TEST_SUITE_P(, name, ::testing::ValuesIn(all_runs()), ::testing::PrintToStringParamName())
// NOLINTEND(bugprone-macro-parentheses): as above
