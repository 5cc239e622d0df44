#pragma once

#include <optional>
#include <string>

#include "bowline/config.hpp"
#include "dataplane/multicast/setup.hpp"

namespace bowline::detail {
struct EngineState;
}

namespace bowline::engine {

/// How a running engine's topics use multicast; nothing if they do not. It joins groups through `engine`, which
/// outlives it.
std::optional<dataplane::multicast::Setup> multicast_setup(detail::EngineState& engine);

/// For the engine's description; empty without groups.
std::string describe_multicast(const Config& config);

}  // namespace bowline::engine
