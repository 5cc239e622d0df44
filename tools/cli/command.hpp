#pragma once

#include <functional>
#include <memory>

#include "bowline/result.hpp"
#include "tools/cli/command_line.hpp"

namespace bowline::tools {

/// A subcommand's action, run after parsing. The exit status is 0 on success, 2 for Error::Kind::configuration and 1
/// for other errors. The message goes to standard error, prefixed with `bowline SUBCOMMAND: `.
using Run = std::function<Result<void>()>;

// Each adds a subcommand to `root`. The subcommand that is invoked sets `chosen`.
void add_cat(Command& root, Run& chosen);
void add_pub(Command& root, Run& chosen);
void add_sub(Command& root, Run& chosen);
void add_request(Command& root, Run& chosen);
void add_topics(Command& root, Run& chosen);
void add_journal(Command& root, Run& chosen);
void add_echo(Command& root, Run& chosen);
void add_ping(Command& root, Run& chosen);
void add_sink(Command& root, Run& chosen);
void add_flood(Command& root, Run& chosen);
void add_bench(Command& root, Run& chosen);
void add_node(Command& root, Run& chosen);
void add_share(Command& root, Run& chosen);
void add_ctl(Command& root, Run& chosen);
void add_stat(Command& root, Run& chosen);
void add_doctor(Command& root, Run& chosen);
void add_capture(Command& root, Run& chosen);
void add_replay(Command& root, Run& chosen);
void add_record(Command& root, Run& chosen);
void add_devices(Command& root, Run& chosen);
void add_sim(Command& root, Run& chosen);
void add_key(Command& root, Run& chosen);
void add_keys(Command& root, Run& chosen);
void add_version(Command& root, Run& chosen);

/// Adds a subcommand with its own Options, bound by `bind` and passed to `run`.
template <typename Options>
void add_command(Command& root, Run& chosen, const char* name, const char* help, void (*bind)(Command&, Options&),
                 Result<void> (*run)(const Options&)) {
    Command command = root.add_subcommand(name, help);
    const auto options = std::make_shared<Options>();
    bind(command, *options);
    command.callback([options, run, &chosen] { chosen = [options, run] { return run(*options); }; });
}

}  // namespace bowline::tools
