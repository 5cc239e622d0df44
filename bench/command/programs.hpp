#pragma once

#include <string>
#include <vector>

#include "bench/command/contestant.hpp"
#include "bowline/result.hpp"

namespace bowline::tools {

/// Paths of the programs that `bowline bench` runs, in a build tree or an installation.
struct BenchPrograms {
    std::string bowline;
    std::string limit;                ///< measures the raw device; empty: not found
    std::string log;                  ///< the same for `host`; empty: not found
    std::string socket;               ///< and for `udp`
    std::string topics;               ///< measures topics; empty: not found
    std::string engine;               ///< Bowline as a peer program; empty: not found
    std::string trade;                ///< measures tick to trade; empty: not found
    std::string scale;                ///< workers without a device; empty: not found
    std::string journal;              ///< the journal, and bare writes and reads; empty: not found
    std::vector<BenchPeer> peers;     ///< the peer programs found
    std::vector<BenchPeer> compared;  ///< the user's programs
};

/// `limit` is the user's path to that helper, or empty for the default. It is an error if that is missing and
/// `needs_limit`; the error says where it was looked for. `compare` is the values of --compare.
Result<BenchPrograms> find_programs(const std::string& limit, bool needs_limit,
                                    const std::vector<std::string>& compare);

}  // namespace bowline::tools
