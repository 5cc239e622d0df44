#include "bowline/clock.hpp"

#include "os/wall_clock.hpp"

namespace bowline {

std::chrono::steady_clock::time_point steady_now() noexcept {
    return std::chrono::steady_clock::time_point(std::chrono::nanoseconds(os::steady_time_ns()));
}

std::chrono::system_clock::time_point system_now() noexcept {
    return std::chrono::system_clock::time_point(std::chrono::nanoseconds(os::unix_time_ns()));
}

}  // namespace bowline
