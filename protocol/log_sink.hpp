#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace bowline::protocol {

enum class LogLevel : std::uint8_t { error, warning, info, debug };

/// Receives the log messages of pure code, on the thread that runs that code. An empty sink discards them.
using LogSink = std::function<void(LogLevel, const std::string&)>;

}  // namespace bowline::protocol
