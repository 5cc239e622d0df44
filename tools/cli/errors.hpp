#pragma once

#include <string>
#include <utility>

#include "bowline/result.hpp"

namespace bowline::tools {

/// Something failed at run time.
inline Error system_error(std::string message) { return {Error::Kind::system, std::move(message)}; }
/// The user has to change the command line or the configuration.
inline Error usage_error(std::string message) { return {Error::Kind::configuration, std::move(message)}; }

}  // namespace bowline::tools
