#pragma once

// Turns a validated configuration into the terms of the layers below.

#include <memory>
#include <span>

#include "bowline/config.hpp"
#include "control/controller.hpp"
#include "dataplane/spread.hpp"
#include "dataplane/transport.hpp"
#include "dataplane/worker/config.hpp"
#include "engine/lifecycle/sizing.hpp"
#include "engine/security/secrets.hpp"
#include "engine/transport/factory.hpp"

namespace bowline::engine {

/// For the node as a whole, with a new incarnation.
dataplane::WorkerConfig worker_config(const Config& config, const Sizing& sizing, const OpenedTransport& opened);

/// `secrets`: nullptr with security off. `activity` outlives the result.
std::unique_ptr<control::Controller> make_controller(const Config& config, const dataplane::WorkerConfig& worker,
                                                     const dataplane::TransportInfo& transport, const Secrets* secrets,
                                                     std::span<const dataplane::PeerActivity> activity,
                                                     control::LogSink log);

/// Has the transport steer each peer's packets to its worker, if it can. Otherwise workers hand them over.
void steer_peers(const Config& config, dataplane::Spread spread, dataplane::Transport& transport,
                 const control::LogSink& log);

/// Fails unless the process may run on the CPUs that the configuration names.
Result<void> check_cpus(const Config& config, const control::LogSink& log);

}  // namespace bowline::engine
