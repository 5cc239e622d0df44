#pragma once

#include <string>

#include "bowline/config.hpp"

// The files of keys and of etcd are read again while a node runs, when the program may be in another directory. Any
// thread.

namespace bowline::engine {

/// The working directory. Empty if this process cannot reach it by name, so that only relative paths work there.
[[nodiscard]] std::string starting_directory();

/// `config` with the relative paths of those files taken from `directory`, unless that is empty.
[[nodiscard]] Config with_files_in(const std::string& directory, Config config);

}  // namespace bowline::engine
