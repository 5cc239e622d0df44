#pragma once

/// All that differs between processors. portable.hpp describes each name, and the other two headers have the same names
/// in their processor's instructions. Any thread.

#include "processor/arm64.hpp"
#include "processor/portable.hpp"
#include "processor/x86_64.hpp"

#if !defined(__x86_64__) && !defined(__aarch64__)
namespace bowline::processor {
using namespace portable;
}  // namespace bowline::processor

/// An address that is kCallFrameBytes below the caller's stack pointer. So it is the same in all functions that are
/// called from one place, which the frame pointer is only on x86.
#define BOWLINE_CALL_FRAME() __builtin_dwarf_cfa()
#endif
