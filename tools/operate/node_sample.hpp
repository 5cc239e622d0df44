#pragma once

#include <chrono>
#include <string>

#include <nlohmann/json.hpp>

#include "bowline/result.hpp"

namespace bowline::tools {

/// What a running node says of itself at one time.
struct NodeSample {
    /// By `ctl` command. Those that the node's release does not know are missing.
    nlohmann::ordered_json answers = nlohmann::ordered_json::object();
    std::chrono::steady_clock::time_point time = {};  ///< of the first answer
};

/// `patience` applies to each question.
Result<NodeSample> sample_node(const std::string& socket, std::chrono::seconds patience);

}  // namespace bowline::tools
