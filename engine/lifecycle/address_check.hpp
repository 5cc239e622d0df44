#pragma once

#include "bowline/result.hpp"
#include "engine/state.hpp"

namespace bowline::engine {

/// The last step of start-up, on the owner's thread: starts the control thread and, on a link that other hosts may
/// share, waits for its address probe (RFC 5227). Fails when another host has the address. A link that is down is not
/// waited for: the control thread probes when it comes up.
[[nodiscard]] Result<void> start_control_and_check_address(detail::EngineState& state);

}  // namespace bowline::engine
