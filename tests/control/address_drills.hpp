#pragma once

#include <string>

// Addresses that change under a controller. Each drill returns its failure, or an empty string, so that the tests of
// mutants can run it too.
namespace bowline::control::test {

/// A HELLO in the name of a peer that is up comes to another address of ours.
std::string drill_unproved_hello();
/// A peer falls silent, is heard again, and stops.
std::string drill_source_while_down();
/// While another address of a host name is being tried, the peer's heartbeats get through again.
std::string drill_heard_from_the_old_address();

}  // namespace bowline::control::test
