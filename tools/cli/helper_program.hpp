#pragma once

#include <memory>
#include <string>

#include "bowline/result.hpp"
#include "tools/cli/command.hpp"
#include "tools/cli/program.hpp"

// Subcommands that a production node does not need are separate programs. `bowline` still declares their options, so
// that --help, the manual page and completion cover them. Once a command line is valid, `bowline` replaces itself
// with the helper, which keeps the process id, the descriptors and the signals:
//
//   bowline sim --seeds 1..9    becomes    bowline-sim /usr/bin/bowline sim --seeds 1..9

namespace bowline::tools {

/// The path of the `bowline` executable, also when called in a helper program.
[[nodiscard]] std::string command_path();

/// Whether `path` is a file that this process may execute.
[[nodiscard]] bool is_program(const std::string& path);

/// Returns the path of a helper program, or an empty string. `built_in` is its directory in a build tree, relative to
/// that of `bowline`. The command's own build tree or installation is searched before the configured prefix, where
/// another version may be installed.
[[nodiscard]] std::string find_helper(const std::string& name, const std::string& built_in);

/// Replaces this process with the helper program of a subcommand. Returns only if that fails.
[[nodiscard]] Error execute_helper(const std::string& subcommand);

/// Adds a subcommand whose work is done by the helper program `bowline-NAME`.
template <typename Options>
void add_helper_command(Command& root, Run& chosen, const char* name, const char* help,
                        void (*bind)(Command&, Options&)) {
    Command command = root.add_subcommand(name, help);
    const auto options = std::make_shared<Options>();
    bind(command, *options);
    // Before this process catches the stop signals: the helper would not learn of one that had been caught.
    command.callback(
        [options, name, &chosen] { chosen = [error = execute_helper(name)] { return Result<void>(error); }; });
}

/// The main() of a helper program. `add` adds its one subcommand.
int run_helper_program(const std::string& subcommand, AddCommand add, int argc, char** argv);

}  // namespace bowline::tools
