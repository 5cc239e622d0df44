#pragma once

#include "bowline/config.hpp"
#include "dataplane/dpdk/device.hpp"
#include "dataplane/dpdk/eal/eal.hpp"
#include "engine/lifecycle/sizing.hpp"

namespace bowline::engine {

/// What an engine with this validated configuration asks of its device.
dataplane::dpdk::DeviceOptions device_options(const Config& config, const Sizing& sizing);

/// What an engine with this configuration asks of DPDK itself.
dataplane::dpdk::EalOptions eal_options(const Config& config, const Sizing& sizing);

}  // namespace bowline::engine
