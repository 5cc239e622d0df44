#include "os/simulation.hpp"

#include <ctime>

#include "os/epoll_wait.hpp"
#include "os/wall_clock.hpp"

namespace bowline::os {

constinit std::atomic<int (*)(clockid_t, timespec*) noexcept> read_clock{::clock_gettime};

namespace {

thread_local Simulation* threads_simulation = nullptr;

int read_threads_clock(clockid_t clock, timespec* time) noexcept {
    const Simulation* const simulation = threads_simulation;
    if (simulation == nullptr) {
        return ::clock_gettime(clock, time);
    }
    *time = timespec_of(clock == CLOCK_REALTIME ? simulation->unix_time_ns() : simulation->steady_time_ns());
    return 0;
}

}  // namespace

// In a library that was loaded at run time, a thread's first use of a thread_local allocates.
Simulation* Simulation::of_this_thread() { return read_clock == read_threads_clock ? threads_simulation : nullptr; }

void Simulation::set_for_this_thread(Simulation* simulation) {
    threads_simulation = simulation;
    read_clock = read_threads_clock;
}

}  // namespace bowline::os
