#include "os/cycle_clock.hpp"

#include <cpuid.h>

#include "os/clock_calibration.hpp"
#include "os/injected_clock.hpp"
#include "os/simulation.hpp"
#include "os/wall_clock.hpp"

namespace bowline::os {

namespace {

// "Invariant TSC": Intel SDM vol. 2, CPUID leaf 80000007H, EDX bit 8.
bool has_invariant_counter() {
    unsigned eax = 0;
    unsigned ebx = 0;
    unsigned ecx = 0;
    unsigned edx = 0;
    return __get_cpuid(0x80000007U, &eax, &ebx, &ecx, &edx) != 0 && (edx & (1U << 8U)) != 0;
}

}  // namespace

std::uint64_t CycleClock::monotonic_ns() {
    if (injected_clock_ns != nullptr) [[unlikely]] {
        return injected_clock_ns();
    }
    return static_cast<std::uint64_t>(steady_time_ns());
}

CycleClock CycleClock::calibrate(std::uint64_t span_ns) {
    if (injected_clock_ns != nullptr || Simulation::of_this_thread() != nullptr || !has_invariant_counter()) {
        return {false, 1.0};
    }
    const auto read_counter = [] {
        __builtin_ia32_lfence();  // keeps the read inside its bracket
        return __builtin_ia32_rdtsc();
    };
    return {true, measure_ns_per_tick(read_counter, monotonic_ns, span_ns)};
}

}  // namespace bowline::os
