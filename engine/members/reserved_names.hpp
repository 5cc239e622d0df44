#pragma once

#include <cstddef>

#include "control/controller.hpp"
#include "engine/members/roster.hpp"
#include "protocol/wire/control_body.hpp"

namespace bowline::engine {

/// Any thread may reserve a name in the roster. This gives the controller those that it lacks, under the same numbers.
///
/// Thread: control.
inline void learn_reserved_names(const Roster& roster, control::Controller& controller) {
    for (std::size_t i = controller.peer_count(); i < roster.size(); ++i) {
        controller.reserve_peer(*protocol::wire::NodeName::make(roster.name(i)));
    }
}

}  // namespace bowline::engine
