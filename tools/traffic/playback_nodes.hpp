#pragma once

#include <cstddef>
#include <vector>

#include "bowline/result.hpp"
#include "tools/cli/options.hpp"
#include "tools/session/session.hpp"
#include "tools/traffic/publication.hpp"

namespace bowline::tools {

/// Starts the nodes of a replay. A recording of several publishers can have more topics than one node may publish.
/// Further nodes are started for those only if they need no address, key or journal of their own. Otherwise the result
/// is one node, and the caller has to replay in rounds.
Result<std::vector<Session>> start_playback_nodes(const CommonOptions& common, const PublicationOptions& options,
                                                  std::size_t topics);

}  // namespace bowline::tools
