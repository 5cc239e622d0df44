#pragma once

#include <string>

namespace bowline::tools {

/// Generates a configuration file that documents every key. Keys with a default show it, commented out.
std::string configuration_file();

}  // namespace bowline::tools
