#pragma once

#include <cstddef>
#include <cstdint>

#include "protocol/check.hpp"

/// What libFuzzer calls with each input, in one thread. A target states what must hold with BOWLINE_CHECK, whose abort
/// makes libFuzzer keep the input. It returns 0, and does the same for the same input.
// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer chooses the name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);
