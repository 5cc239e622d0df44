#pragma once

#include <cstdint>
#include <ctime>

#include <sys/random.h>
#include <unistd.h>

#include "os/simulation.hpp"

namespace bowline::os {

/// Differs on each call and in each process; not for keys.
inline std::uint64_t entropy() {
    if (Simulation* const simulation = Simulation::of_this_thread()) {
        return simulation->entropy();
    }
    std::uint64_t value = 0;
    if (getrandom(&value, sizeof value, 0) != sizeof value) {
        timespec now{};
        clock_gettime(CLOCK_REALTIME, &now);
        value = (static_cast<std::uint64_t>(getpid()) << 42U) ^ static_cast<std::uint64_t>(now.tv_sec << 30U) ^
                static_cast<std::uint64_t>(now.tv_nsec);
    }
    return value;
}

}  // namespace bowline::os
