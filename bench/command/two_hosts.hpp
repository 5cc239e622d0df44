#pragma once

#include <string>

#include "bench/command/contestant.hpp"
#include "bench/command/programs.hpp"
#include "bowline/result.hpp"
#include "tools/cli/options.hpp"

namespace bowline::tools {

// Two hosts coordinate over the link under test, with no side channel. The responder runs `limit serve`, which answers
// raw packets. When the measuring host's `limit` finishes, it tells the responder to run `bowline echo` or `bowline
// sink`. That command exits when the measuring engine leaves, and `limit serve` restarts:
//
//   measuring host    limit ping --leave 1    bowline ping       limit flood --leave 2    bowline flood
//   responder         limit serve             bowline echo --once    limit serve          bowline sink --once
//
// Nothing is configured twice. If one host vanishes, the other times out and resumes serving.

/// Names the node "a", or "b" for the responder, unless the user has given a name or a configuration file.
[[nodiscard]] CommonOptions with_default_name(CommonOptions options, bool is_responder);

/// Reads one host's options. The configuration must be complete and have one peer. `cpu` is the default polling CPU.
Result<BenchDevice> bench_device(CommonOptions options, int cpu);

/// Serves until a stop is requested. Fails if the device is unusable.
Result<void> respond(const BenchDevice& device, const BenchPrograms& programs, const std::string& folder);

}  // namespace bowline::tools
