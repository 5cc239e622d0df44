// The clocks that a simulation replaces, and the way into this library for libbowline-testing.
#include <cstring>

#include "engine/c/handles.hpp"
#include "engine/simulation/simulated_machine.hpp"
#include "os/wall_clock.hpp"

extern "C" {

int64_t bowline_steady_time_ns() { return bowline::os::steady_time_ns(); }

int64_t bowline_system_time_ns() { return bowline::os::unix_time_ns(); }

int bowline_private_simulate(const char* version, bowline::engine::Simulation* simulation) {
    if (std::strcmp(version, BOWLINE_VERSION) != 0) {
        return bowline::c_abi::fail(BOWLINE_SYSTEM,
                                    "libbowline-testing has another version than libbowline " BOWLINE_VERSION
                                    ": install both from one build");
    }
    if (simulation != nullptr && bowline::os::Simulation::of_this_thread() != nullptr) {
        return bowline::c_abi::fail(BOWLINE_MISUSE,
                                    "this thread has a world already: destroy that first, or use another thread");
    }
    bowline::os::Simulation::set_for_this_thread(simulation);
    return BOWLINE_OK;
}

void bowline_private_set_error(const char* text) { bowline::c_abi::fail(BOWLINE_MISUSE, text); }

}  // extern "C"
