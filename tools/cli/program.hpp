#pragma once

#include <initializer_list>
#include <span>

#include "tools/cli/command.hpp"

namespace bowline::tools {

using AddCommand = void (*)(Command& root, Run& chosen);

/// Parses the command line, runs the chosen subcommand, prints its error, and returns the exit code.
int run_program(std::initializer_list<AddCommand> subcommands, int argc, char** argv);

/// The arguments that run_program() was given, starting with the name of the program.
[[nodiscard]] std::span<char* const> program_arguments();

}  // namespace bowline::tools
