#pragma once

// For programs that run engines under callgrind. Include it in one source.
#include <atomic>
#include <cstdint>

#include "os/injected_clock.hpp"

namespace bowline::tests {

/// The engines' clock decides which code a message runs, for example in the timer wheel. So only the counted thread
/// moves it. The counts then depend neither on callgrind's speed nor on the machine's load.
inline std::atomic<std::uint64_t> now_ns{0};

}  // namespace bowline::tests

// NOLINTNEXTLINE(misc-definitions-in-headers): the program has one source
std::uint64_t bowline::os::injected_clock_ns() { return tests::now_ns.load(std::memory_order_relaxed); }
