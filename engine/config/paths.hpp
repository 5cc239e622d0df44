#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "bowline/config.hpp"

// The settings that are paths. The files of keys and of etcd are read again while a node runs, when the program may be
// in another directory. Any thread.

namespace bowline::engine {

/// The working directory. Empty if this process cannot reach it by name, so that only relative paths work there.
[[nodiscard]] std::string starting_directory();

/// `config` with the relative paths of those files taken from `directory`, unless that is empty.
[[nodiscard]] Config with_files_in(const std::string& directory, Config config);

/// A text setting's value, in which os::with_home() has been applied to each path.
[[nodiscard]] std::string with_home_in(std::string_view setting, std::string_view value);

/// One for each path of a normalized configuration that looks as if it were expanded, and is not.
[[nodiscard]] std::vector<std::string> warnings_about_paths(const Config& config);

}  // namespace bowline::engine
