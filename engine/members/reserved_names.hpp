#pragma once

#include "control/controller.hpp"
#include "engine/members/roster.hpp"
#include "protocol/wire/control_body.hpp"

namespace bowline::engine {

/// Any thread may reserve a name in the roster. This gives the controller those that it lacks, under the same numbers.
///
/// Thread: control.
inline void learn_reserved_names(Roster& roster, control::Controller& controller) {
    for (const dataplane::PeerIndex slot : roster.slots().take_bound()) {
        const PeerName& name = roster.slots().name(slot);
        controller.reserve_peer(slot, *protocol::wire::NodeName::make(name.text),
                                name.saved != nullptr ? name.saved->handshake : protocol::Handshake::History());
    }
}

}  // namespace bowline::engine
