#pragma once

#include <optional>
#include <string>

#include "bowline/config.hpp"

namespace bowline::engine {

/// What is wrong with the node's addresses and its peers, taken together with its device. Each key has been checked by
/// itself. Any thread.
std::optional<std::string> check_addresses(const Config& config);

}  // namespace bowline::engine
