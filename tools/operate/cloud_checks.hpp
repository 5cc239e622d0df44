#pragma once

#include <string>

#include "tools/operate/finding.hpp"

namespace bowline::tools {

/// Recognizes AWS, Google Cloud and Azure by the devices below `root`/sys, and says what to do there. Nothing is asked
/// over the network. `card`: the PCI address that the node uses, or empty. Elsewhere there are no findings.
Findings check_cloud(const std::string& root, const std::string& card);

}  // namespace bowline::tools
