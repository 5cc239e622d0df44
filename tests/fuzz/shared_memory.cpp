// What a neighbour on the same machine can write: its greeting, or anything in the rings, bells and log that it shares.
// The input's first byte says which.
//
// A port delivers exactly what the rings contain, and attributes nothing to the wrong peer. No value makes a reader
// access memory outside the shared-memory log. A well-behaved local peer loses nothing. No descriptor or buffer leaks.

#include "greeting_checks.hpp"
#include "input.hpp"
#include "log_checks.hpp"
#include "neighbours.hpp"
#include "target.hpp"

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace bowline::fuzz;
    Input input(data, size);
    const unsigned which = input.u8() % 3;
    which == 0 ? check_greeting(input) : which == 1 ? share_memory(input) : share_log(input);
    return 0;
}
