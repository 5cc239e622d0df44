#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "bowline/result.hpp"
#include "bowline/topic.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/cli/options.hpp"
#include "tools/traffic/until.hpp"

namespace bowline::tools {

/// How `bowline sub` writes a message.
struct SubOutput {
    bool lines = false;
    bool json_lines = false;
    bool label = false;
    bool times = false;
};

/// The command line of `bowline sub`.
struct SubOptions {
    CommonOptions common;
    std::vector<std::string> patterns;
    std::vector<std::string> from;
    Behind when_behind = Behind::replay;
    std::vector<std::string> keys;  ///< symbols
    std::vector<std::string> key_files;
    bool initial_values = false;
    Duration conflate_after;  ///< zero: never
    std::string position_file;
    std::string journal;      ///< a recorder's folder
    std::uint64_t count = 0;  ///< 0: no limit
    std::uint64_t last = 0;   ///< 0: as --from says
    Until until;
    SubOutput output;
    bool until_end = false;
    bool includes_closed = false;
    Duration wait = Duration::s(10);
    bool is_wait_given = false;
    Duration timeout;

    [[nodiscard]] bool has_keys() const { return !keys.empty() || !key_files.empty(); }
    [[nodiscard]] bool conflates() const { return conflate_after.ns() != 0; }
    /// Whether the position can advance without a message or an event.
    [[nodiscard]] bool leaves_out() const { return has_keys() || conflates(); }
};

void bind_sub(Command& command, SubOptions& options);

/// Where `sub` begins in each log, and which messages it asks for.
struct Beginning {
    /// As the command line says. Reads the files of --key-file.
    static Result<Beginning> of(const SubOptions& options);
    /// What an earlier run has left wins over --from, so that the same command line serves for every start.
    void go_on_from(const std::vector<TopicPosition>& saved);
    /// For every run but the first. A log without a position has begun since the last run, and is read from message 1.
    /// A number or a time in --from still applies to that log.
    void read_new_logs_whole();

    SubscribeOptions options;
    std::uint64_t number = 0;  ///< of `--from NUMBER`
    bool is_resumed = false;   ///< what a log without a position has before its start is a gap
};

}  // namespace bowline::tools
