#pragma once

#include <string>

#include <nlohmann/json.hpp>

namespace bowline::tools {

/// From a node's answer to `topics`, or its topic_rates(): who gets what by multicast or why not, and how the lines and
/// repairs stand. Each table follows an empty line. Empty if the node has no groups. Pure; any thread.
std::string multicast_text(const nlohmann::ordered_json& answer);

}  // namespace bowline::tools
