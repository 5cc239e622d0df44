#pragma once

#include <cstdint>

#include "input.hpp"
#include "protocol/security/session.hpp"

namespace bowline::fuzz {

/// Who writes the frames of an input.
enum class Author : std::uint8_t {
    peer,      ///< has the peer's keys, if any, and so may lie about what the two have said
    stranger,  ///< sits on the wire between secured nodes
};

/// Runs two simulated nodes, each the shipping worker and controller, while `input` tampers with what the peer sends
/// to the victim. conversation.cpp has the steps of such a script. Aborts unless:
///
/// - the assertions and invariants of both nodes hold after every turn, and no packet buffer leaks;
/// - the victim sends only well-formed frames, and logs only printable lines;
/// - after a lying peer has restarted, the two associate and exchange messages;
/// - a stranger gets no packet accepted, and the delivery contract holds.
void converse(protocol::Security level, Author author, Input& input);

}  // namespace bowline::fuzz
