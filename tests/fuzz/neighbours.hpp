#pragma once

#include "input.hpp"

namespace bowline::fuzz {

/// Runs a HostPort with two neighbours: an honest one, and one that does what `input` says to the memory that it
/// shares. neighbours.cpp has the steps of such a script. Aborts unless:
///
/// - the port hands on exactly the packets that a plain reading of the rings finds, within their bounds;
/// - none of them names another peer's slot;
/// - the honest neighbour loses nothing in either direction, and only a link with rubbish in it is broken off;
/// - no packet buffer leaks.
void share_memory(Input& input);

}  // namespace bowline::fuzz
