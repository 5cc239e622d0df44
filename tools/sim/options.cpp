#include "tools/sim/options.hpp"

#include "tools/cli/helper_program.hpp"

namespace bowline::tools {

void bind_sim(Command& command, SimOptions& options) {
    const Option files =
        command.add_option("FILE", options.files, "scenarios to run; docs/reference/SCENARIOS.md describes the syntax");
    const Option seeds = command.add_option("--seeds", options.seeds, "seeds to explore, one random run each")
                             .type_name("FIRST..LAST")
                             .excludes(files);
    command.add_option("--jobs", options.jobs, "files or seeds to run in parallel")
        .type_name("N")
        .range(1U, 1024U)
        .capture_default_str();
    command.add_option("--out", options.out, "directory for the shrunk scenario of a failing seed")
        .type_name("FOLDER")
        .capture_default_str();
#ifdef BOWLINE_MUTANTS
    command.add_option("--mutant", options.mutant, "break this rule of the protocol (protocol/mutant_list.hpp)")
        .type_name("NAME");
#endif
    const Option exhaustive = command
                                  .add_flag("--exhaustive", options.exhaustive,
                                            "explore every order of events between two nodes, within a budget")
                                  .excludes(files)
                                  .excludes(seeds);
    command
        .add_option("--budget", options.budget,
                    "budget for --exhaustive; docs/internals/SIMULATION.md lists the names and keys")
        .type_name("NAME|KEY=N,...")
        .needs(exhaustive)
        .capture_default_str();
    command.add_option("--replay", options.replay, "repeat one path that --exhaustive found, and print its packets")
        .type_name("STEP,...")
        .delimiter(',')
        .needs(exhaustive);
    command.add_flag("--trace", options.trace, "print every packet and decision; runs do not overlap");
    command.footer(
        "Runs the engine's own worker and control code under a virtual clock. The simulated network loses,\n"
        "duplicates, delays and corrupts packets, and nodes stall, crash and run out of buffers. The simulator\n"
        "checks that every message is delivered exactly once and in order, or reported to its sender.\n"
        "A seed always gives the same run. A run that fails is reduced to a short scenario file.");
}

void add_sim(Command& root, Run& chosen) {
    add_helper_command<SimOptions>(
        root, chosen, "sim", "test the protocol under simulated faults, with scenario files or random seeds", bind_sim);
}

}  // namespace bowline::tools
