#pragma once

#include <chrono>
#include <new>
#include <string>
#include <thread>

#include "bowline/result.hpp"

namespace bowline::os {

inline constexpr const char* kRaiseMemoryLimit =
    "raise the limit (ulimit -v, ulimit -d, the container's; after mlockall(), ulimit -l)";

/// What a call returns instead of std::bad_alloc.
inline Error no_memory() noexcept {
    try {
        return {Error::Kind::system, std::string("out of memory: ") + kRaiseMemoryLimit};
    } catch (const std::bad_alloc&) {
        return {Error::Kind::system, "raise ulimit -v"};  // short enough to need no heap
    }
}

/// Runs a thread's loop, and enters it again a little later if memory has run out. For a loop that looks at the world
/// afresh in every round.
template <typename Loop>
void outlast_memory_shortage(Loop loop) {
    for (;; std::this_thread::sleep_for(std::chrono::milliseconds(10))) {
        try {
            return loop();
        } catch (const std::bad_alloc&) {
            continue;
        }
    }
}

}  // namespace bowline::os
