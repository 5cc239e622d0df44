#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bowline/config.hpp"
#include "bowline/result.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/support/text.hpp"

namespace bowline::tools {

/// Options common to all subcommands that run an engine.
struct CommonOptions {
    std::string config_file;
    std::string name;
    std::string device;
    std::string address;
    std::vector<std::string> peers;      ///< NAME=ADDRESS[:PORT][,MAC]
    std::vector<std::string> overrides;  ///< KEY=VALUE
    std::optional<int> cpu;              ///< for the polling thread
    bool json = false;
    /// If set, a node without any setting for its device and peers runs on `host`, and a missing name there is made up
    /// from this word.
    std::string name_stem = {};

    /// Builds and validates the configuration: applies the file, then the options, then the overrides.
    [[nodiscard]] Result<Config> config() const;
    [[nodiscard]] bool has_made_up_name(const Config& config) const;
};

void bind_common(Command& command, CommonOptions& options);
/// The same for a subcommand that needs none of these options. See CommonOptions::name_stem.
void bind_common_with_defaults(Command& command, CommonOptions& options);
/// Adds `--json`, for subcommands that print results.
void bind_json(Command& command, bool& json);

// Options that take human-readable durations, sizes and rates. The variable's current value is the default.
Option add_duration(Command& command, const std::string& name, Duration& value, const std::string& help);
Option add_size(Command& command, const std::string& name, std::uint64_t& value, const std::string& help);
/// A number with an optional decimal suffix k, M or G. No default: `value` stays 0.
Option add_rate(Command& command, const std::string& name, double& value, const std::string& help);

/// `1.5M` is 1.5 million. Returns nullopt unless the text is a positive rate.
std::optional<double> parse_rate(const std::string& text);

}  // namespace bowline::tools
