#pragma once

/// @file
/// Clocks for a program that is to be tested in a testing::World. They give that world's time on its thread, and the
/// machine's time everywhere else.

#include <chrono>

namespace bowline {

/// Like `std::chrono::steady_clock::now()`. Any thread.
[[nodiscard]] std::chrono::steady_clock::time_point steady_now() noexcept;
/// Like `std::chrono::system_clock::now()`. In a simulated program, it includes the node's clock skew. Any thread.
[[nodiscard]] std::chrono::system_clock::time_point system_now() noexcept;

}  // namespace bowline
