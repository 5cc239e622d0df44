#pragma once

#include <chrono>
#include <string>

#include <nlohmann/json.hpp>

#include "bowline/result.hpp"
#include "engine/operate/ctl_call.hpp"

// Control socket client shared by `bowline ctl` and `bowline stat`.

namespace bowline::tools {

/// Sends a request and returns the raw reply line, waiting up to `patience`. The node replies within 5 s, if only
/// to say which thread is unresponsive.
Result<std::string> ask_node(const std::string& path, const engine::CtlCall& call, std::chrono::milliseconds patience);

/// Parses a reply. Returns the node's refusal as an error.
Result<nlohmann::ordered_json> read_answer(const std::string& path, const std::string& line);

/// Both, for a command without arguments.
Result<nlohmann::ordered_json> ask_command(const std::string& path, const char* command, std::chrono::seconds patience);

}  // namespace bowline::tools
