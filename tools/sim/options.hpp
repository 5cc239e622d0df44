#pragma once

#include <algorithm>
#include <string>
#include <thread>
#include <vector>

#include "tools/cli/command_line.hpp"

namespace bowline::tools {

/// The command line of `bowline sim`. Both `bowline` and the helper program `bowline-sim` parse it.
struct SimOptions {
    std::vector<std::string> files;
    std::string seeds;
    unsigned jobs = std::max(std::thread::hardware_concurrency(), 1U);
    std::string out = ".";
#ifdef BOWLINE_MUTANTS
    std::string mutant = "none";
#endif
    bool trace = false;
    bool exhaustive = false;
    std::string budget = "default";
    std::vector<unsigned> replay;
};

void bind_sim(Command& command, SimOptions& options);

}  // namespace bowline::tools
