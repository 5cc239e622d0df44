#pragma once

#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/config.hpp"
#include "bowline/result.hpp"

// Reading a configuration's file again without losing what the program has set on top of it. Any thread.

namespace bowline::engine {
struct NodeList;
}

namespace bowline::detail {

struct ConfigOrigin {
    /// Absolute; links are not resolved, since deployments swap them. Empty for text that has [[node]] tables.
    std::string path{};
    std::shared_ptr<const Config> loaded;             ///< what the file said
    std::set<std::string_view> set_keys{};            ///< by Config::set(), perhaps to the value that they had
    std::shared_ptr<const engine::NodeList> nodes{};  ///< null unless the file has [[node]] tables
    std::string node{};                               ///< the one that is selected; empty: none yet
};

}  // namespace bowline::detail

namespace bowline::engine {

/// `config` is what the file at `path` says.
void note_origin(Config& config, const std::string& path);
/// Config::set() has set this key. `key` has static storage.
void note_setting(Config& config, std::string_view key);

/// What the file says at present about the node that runs as `name`. Errors name the file.
Result<Config> read_origin(const detail::ConfigOrigin& origin, const std::string& name);

/// Carries over to `fresh` whatever `given`, which has an origin, does not have from its file. Returns the names of
/// what has changed in the file and is overruled thereby.
std::vector<std::string> keep_settings(const Config& given, Config& fresh);

}  // namespace bowline::engine
