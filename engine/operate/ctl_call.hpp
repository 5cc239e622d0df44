#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/result.hpp"

// A `bowline ctl` request: one JSON object per line, such as `{"command":"rotate","peer":"b"}`.

namespace bowline::engine {

struct CtlCall {
    std::string command;
    std::string peer;
    std::vector<std::string> members;
    bool reset = false;
    std::vector<std::uint64_t> after;               ///< for `events`: `next` from an earlier reply
    std::optional<std::string> pattern = {};        ///< for `topics`
    std::map<std::string, std::string> names = {};  ///< by field, for CtlArgument::names
    bool discards_better_copy = false;              ///< for `force-leader`
    bool is_forced = false;                         ///< for `switch-over`

    bool operator==(const CtlCall&) const = default;
};

/// The kind of argument that a command takes.
enum class CtlArgument : std::uint8_t { none, peer, members, reset, after, pattern, names };

struct CtlCommand {
    std::string_view name;
    CtlArgument argument;
    std::string_view help;
    /// With CtlArgument::names: its fields, in the order of the command line. So many of them are required.
    std::array<std::string_view, 3> fields = {};
    std::size_t required = 0;
};
/// All commands, in `--help` order.
std::span<const CtlCommand> control_commands();

/// Parses a request. Fails on invalid JSON, unknown or missing fields, wrong types, or an unknown command.
Result<CtlCall> parse_call(std::string_view line);
std::string write_call(const CtlCall& call);

/// `{"ok":false,"kind":…,"error":…}`.
std::string write_refusal(const Error& error);

}  // namespace bowline::engine
