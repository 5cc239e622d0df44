#pragma once

#include "bowline/config.hpp"
#include "dataplane/transport.hpp"
#include "tools/operate/finding.hpp"

namespace bowline::tools {

/// What DPDK's driver says of a device that has opened. `transport` is one of DPDK, so only builds with it have this.
Findings check_driver(const Config& config, const dataplane::Transport& transport);

}  // namespace bowline::tools
