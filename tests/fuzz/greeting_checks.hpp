#pragma once

#include "input.hpp"

namespace bowline::fuzz {

/// Sends the input through a socket to receive_greeting(): a byte for the number of descriptors, then the message.
/// Aborts unless a greeting that passes is safe to use and is sent on the same, and no descriptor leaks.
void check_greeting(Input& input);

}  // namespace bowline::fuzz
