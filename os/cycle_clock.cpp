#include "os/cycle_clock.hpp"

#include "os/clock_calibration.hpp"
#include "os/injected_clock.hpp"
#include "os/simulation.hpp"
#include "os/wall_clock.hpp"
#include "processor/processor.hpp"

namespace bowline::os {

std::uint64_t CycleClock::monotonic_ns() {
    if (injected_clock_ns != nullptr) [[unlikely]] {
        return injected_clock_ns();
    }
    return static_cast<std::uint64_t>(steady_time_ns());
}

CycleClock CycleClock::calibrate(std::uint64_t span_ns) {
    if (injected_clock_ns != nullptr || Simulation::of_this_thread() != nullptr || !processor::has_steady_counter()) {
        return {false, 1.0};
    }
    const auto read_counter = [] {
        processor::finish_loads();  // keeps the read inside its bracket
        return processor::read_counter();
    };
    return {true, measure_ns_per_tick(read_counter, monotonic_ns, span_ns)};
}

}  // namespace bowline::os
