#pragma once

#include <string>
#include <vector>

#include <toml++/toml.h>

#include "bowline/config.hpp"

namespace bowline::engine {

/// Appends the `[[permission]]` tables in `node` to `rules`. An error begins with `source`, the line and the column.
/// Pure; any thread.
Result<void> read_permission_tables(const toml::node& node, const std::string& source,
                                    std::vector<TopicPermission>& rules);

}  // namespace bowline::engine
