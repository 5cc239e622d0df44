#pragma once

#include <memory>

#include "bowline/result.hpp"
#include "dataplane/packet_loop.hpp"
#include "dataplane/pool/packet_pool.hpp"
#include "dataplane/udp/udp_transport.hpp"
#include "engine/threads/workers.hpp"

namespace bowline::engine {

/// Workers on a plain pool, and on `udp`'s sockets unless that is nullptr. `host` shares the port type of `udp`, since
/// each type costs the build and the library two more copies of the worker.
Result<std::unique_ptr<Workers>> make_pool_workers(const WorkerSetup& setup, dataplane::PacketPool& pool,
                                                   dataplane::udp::UdpTransport* udp);
/// The same inline worker on a simulated device.
Result<std::unique_ptr<Workers>> make_simulated_worker(const WorkerSetup& setup, dataplane::PacketPool& pool,
                                                       dataplane::SoftwareQueue& queue);
/// The part of make_pool_workers() for dedicated mode, which pool_dedicated.cpp compiles as a separate unit.
Result<std::unique_ptr<Workers>> make_dedicated_workers(const WorkerSetup& setup, dataplane::PacketPool& pool,
                                                        dataplane::udp::UdpTransport* udp);

}  // namespace bowline::engine
