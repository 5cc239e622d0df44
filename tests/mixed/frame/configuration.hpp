#pragma once

#include <map>
#include <string>

#include "tests/mixed/frame/plan.hpp"
#include "tests/mixed/frame/process.hpp"

namespace bowline::mixed {

/// A node's configuration before the features change it. Its buffers are small, so that they fill and starts are cheap.
Config initial_config(const Plan& plan, const std::string& name);
/// Gives the nodes their addresses, their peer slots and, without etcd, their peers.
void connect(std::map<std::string, Node>& nodes);

}  // namespace bowline::mixed
