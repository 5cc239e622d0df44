#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/config.hpp"

// The keys of `views = "etcd"`. Pure; any thread.

namespace bowline::engine {

/// `http://HOST:PORT` or `https://HOST:PORT`, with neither credentials nor a path.
bool is_endpoint(std::string_view text);
bool is_cluster_name(std::string_view text);

/// The endpoints without a final slash.
std::vector<std::string> etcd_endpoints(const Config& config);

/// What is wrong with these keys taken together.
std::optional<std::string> check_etcd_keys(const Config& config);

}  // namespace bowline::engine
