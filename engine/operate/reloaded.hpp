#pragma once

#include <functional>
#include <string>
#include <vector>

#include "bowline/config.hpp"
#include "bowline/result.hpp"

namespace bowline::engine {

/// What came of reading the configuration's file again.
struct Reloaded {
    std::vector<ConfigChange> changes;
    std::vector<std::string> overruled;  ///< what has changed in the file, but is set by the program
    Config::LogFormat log_format = Config::LogFormat::plain;
};

/// Carries out `ctl reload`. Any thread.
using Reload = std::function<Result<Reloaded>()>;

}  // namespace bowline::engine
