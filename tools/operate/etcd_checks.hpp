#pragma once

#include "bowline/config.hpp"
#include "tools/operate/finding.hpp"

namespace bowline::tools {

/// Checks each etcd endpoint's answer, certificate, clock and revision, whether it takes this node's entry, and the
/// members listed there. Changes nothing.
/// `runs`: the node is running, so one entry of its name is its own.
Findings check_etcd(const Config& config, bool runs);

}  // namespace bowline::tools
