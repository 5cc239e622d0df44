#pragma once

// For programs that run engines under callgrind. Include it in one source.
#include <cstdint>
#include <ctime>

#include <sys/syscall.h>
#include <unistd.h>

#include "bowline/engine.hpp"

namespace bowline::tests {

/// Callgrind makes a program this much slower. An engine calibrates its clock when it starts, and is then shown one
/// that is as slow, so its timers come as seldom among the messages as they do at full speed.
inline constexpr std::int64_t kSlowdown = 100;
inline thread_local bool is_slowed = false;

inline Result<Engine> start_slowed(const Config& config) {
    is_slowed = true;
    Result<Engine> engine = Engine::start(config);
    is_slowed = false;
    return engine;
}

}  // namespace bowline::tests

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name,misc-definitions-in-headers): the C library's
extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
    const auto result = static_cast<int>(syscall(SYS_clock_gettime, clock, time));
    if (bowline::tests::is_slowed && result == 0) {
        constexpr std::int64_t kSecond = 1'000'000'000;
        const std::int64_t ns = (time->tv_sec * kSecond + time->tv_nsec) / bowline::tests::kSlowdown;
        *time = {.tv_sec = ns / kSecond, .tv_nsec = ns % kSecond};
    }
    return result;
}
