#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/clock.hpp"
#include "sim/scenario/lexer.hpp"
#include "sim/topics/deed.hpp"

/// The words of scenario files for topics (docs/reference/SCENARIOS.md).
namespace bowline::sim {

/// Reads what follows the node. `node` reads a node's name.
[[nodiscard]] TopicDeed parse_deed(TopicDeed::Kind kind, LineReader& in, const std::function<NodeId()>& node);
/// Its counterpart.
[[nodiscard]] std::string format(const TopicDeed& deed, const std::vector<std::string>& nodes);
[[nodiscard]] std::string parse_topic_name(LineReader& in);
/// The value of `key`: a size of up to 16 MiB.
[[nodiscard]] std::uint32_t parse_bytes(LineReader& in, std::string_view key);

}  // namespace bowline::sim
