#pragma once

#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/config.hpp"
#include "bowline/result.hpp"

// Reading a configuration's file again without losing what the program has set on top of it. Any thread.

namespace bowline::detail {

struct ConfigOrigin {
    std::string path;                      ///< absolute; links are not resolved, since deployments swap them
    std::shared_ptr<const Config> loaded;  ///< what the file said
    std::set<std::string_view> set_keys;   ///< by Config::set(), perhaps to the value that they had
};

}  // namespace bowline::detail

namespace bowline::engine {

/// `config` is what the file at `path` says.
void note_origin(Config& config, const std::string& path);
/// Config::set() has set this key. `key` has static storage.
void note_setting(Config& config, std::string_view key);

/// What the file says at present. Errors begin with its path.
Result<Config> read_origin(const detail::ConfigOrigin& origin);

/// Carries over to `fresh` whatever `given`, which has an origin, does not have from its file. Returns the names of
/// what has changed in the file and is overruled thereby.
std::vector<std::string> keep_settings(const Config& given, Config& fresh);

}  // namespace bowline::engine
