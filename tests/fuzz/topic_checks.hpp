#pragma once

#include "input.hpp"

namespace bowline::fuzz {

/// Runs a script of a peer's frames and packets, of writes to its shared log, and of the application's calls. Whatever
/// comes, the application gets each number once and in order, and the node sends only what is well-formed.
void use_topics(Input& input);
/// The same with multicast: the node also takes what comes to its group, repairs and reports.
void use_multicast(Input& input);

}  // namespace bowline::fuzz
