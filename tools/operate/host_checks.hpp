#pragma once

#include <string>
#include <vector>

#include "bowline/config.hpp"
#include "dataplane/device/device_list.hpp"
#include "tools/operate/finding.hpp"

namespace bowline::tools {

/// For `doctor`: whether a node that is not running could join `group`, and which of its peers are there.
Findings check_host_group(const Config& config, const std::string& group);
/// The same configuration without the peers that are in the group.
Config without_neighbours(Config config, const std::string& group);

/// For `devices`: `host` itself, and each named group with its members.
std::vector<dataplane::DeviceListing> list_host_groups();

}  // namespace bowline::tools
