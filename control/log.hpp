#pragma once

#include "protocol/log_sink.hpp"

namespace bowline::control {

using protocol::LogLevel;
using protocol::LogSink;

}  // namespace bowline::control
