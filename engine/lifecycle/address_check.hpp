#pragma once

#include "bowline/config.hpp"
#include "bowline/result.hpp"
#include "control/controller.hpp"
#include "dataplane/transport.hpp"
#include "engine/threads/workers.hpp"
#include "protocol/time.hpp"

namespace bowline::engine {

/// How long a start probes whether another host has its address (RFC 5227); 0: not at all.
Result<protocol::Duration> address_probe_duration();

/// On the owner's thread, once the control thread runs: waits for its probe, if it makes one. Fails when another host
/// has the address. A link that is down is not waited for: the control thread probes when it comes up.
[[nodiscard]] Result<void> await_address_probe(const Config& config, const control::Controller& controller,
                                               const dataplane::Transport& transport, Workers& workers,
                                               protocol::Duration duration);

}  // namespace bowline::engine
