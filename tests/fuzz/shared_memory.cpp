// What a neighbour on the same machine can write: its greeting, or anything in the rings and bells that it shares. The
// input's first byte says which.

#include "greeting_checks.hpp"
#include "input.hpp"
#include "neighbours.hpp"
#include "target.hpp"

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace bowline::fuzz;
    Input input(data, size);
    input.u8() % 2 == 0 ? check_greeting(input) : share_memory(input);
    return 0;
}
