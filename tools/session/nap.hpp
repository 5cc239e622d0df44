#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <ctime>

#include <poll.h>

namespace bowline::tools {

/// The stop flag and the deadlines of a command have no descriptor, so it looks at them this often.
inline constexpr std::chrono::nanoseconds kNapMax = std::chrono::milliseconds(50);
inline constexpr pollfd kNoDescriptor{.fd = -1, .events = 0, .revents = 0};

/// Sleeps until the descriptor `engine` (-1: none) is readable, `other` is ready, a signal has come or `length` has
/// passed. Returns the `revents` of `other`.
inline int nap(int engine, pollfd other = kNoDescriptor, std::chrono::nanoseconds length = kNapMax) {
    std::array<pollfd, 2> wanted = {other, pollfd{.fd = engine, .events = POLLIN, .revents = 0}};
    const timespec timeout{.tv_sec = 0, .tv_nsec = std::clamp(length, std::chrono::nanoseconds(0), kNapMax).count()};
    return ::ppoll(wanted.data(), wanted.size(), &timeout, nullptr) > 0 ? wanted[0].revents : 0;
}

}  // namespace bowline::tools
