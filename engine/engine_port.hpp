#pragma once

#include "dataplane/dpdk/dpdk_port.hpp"
#include "dataplane/host/host_port.hpp"

namespace bowline::engine {

/// What a worker runs on: a queue pair of the device, and its links to other processes of this machine.
using EnginePort = dataplane::host::HostPort<dataplane::dpdk::DpdkPort>;

}  // namespace bowline::engine
