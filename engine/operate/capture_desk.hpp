#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/result.hpp"

// The control socket protocol for `bowline capture`: `{"command":"capture","file":…}` starts a capture,
// `capture-figures` keeps it alive, `capture-stop` ends it.

namespace bowline::engine {

class CaptureSwitch;

/// Packet type names: `data`, `hello_ack`, ...
std::vector<std::string> packet_types();
/// Returns one bit per type. The error for an unknown name lists the valid ones.
Result<std::uint32_t> packet_type_bits(const std::vector<std::string>& names);

/// Returns this node's reply if `line` is a capture request. Any thread.
std::optional<std::string> answer_capture(CaptureSwitch& capture, std::string_view line);

}  // namespace bowline::engine
