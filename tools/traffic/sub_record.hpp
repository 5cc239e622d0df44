#pragma once

#include "bowline/config.hpp"
#include "bowline/result.hpp"
#include "tools/traffic/sub_options.hpp"

namespace bowline::tools {

/// `bowline sub --journal`: starts an engine, and writes the topics into a journal as their publishers would.
Result<void> record_topics(const SubOptions& options, Beginning beginning, Config config);

}  // namespace bowline::tools
