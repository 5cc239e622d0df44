#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/mixed/frame/run.hpp"

namespace bowline::mixed {

inline constexpr std::string_view kUsage = R"(usage: mixed-workload SEEDS [OPTION]...
SEEDS is a number, a range such as 1-1000, or new:COUNT for a range that differs in each run.
  --only PARTS       keep only these features and faults, such as journals,fault2; "faults" stands for all faults
  --trace            run in this process, and print each fault, message, event and log line
  --keep-going       go on after a failure, and do not shrink it
  --mutant NAME      put a bug of protocol/mutant_list.hpp into the engines
  --complete         fail if any count of the summary is 0
  --rate NUMBER      fail with fewer seeds per CPU second
)";

struct CommandLine {
    std::string program = {};
    std::uint64_t first_seed = 0;
    std::uint64_t last_seed = 0;
    std::vector<std::string> only = {};
    RunOptions run = {};
    std::string mutant = {};
    bool keeps_going = false;
    bool must_be_complete = false;
    std::uint64_t least_rate = 0;

    /// Throws std::invalid_argument, which says what is wrong.
    static CommandLine parse(const std::vector<std::string>& words);

    [[nodiscard]] Plan plan_of(std::uint64_t seed) const;
    /// The command that runs only that plan.
    [[nodiscard]] std::string command_for(const Plan& plan) const;
};

}  // namespace bowline::mixed
