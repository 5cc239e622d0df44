#include "tools/cli/options.hpp"

#include <charconv>
#include <chrono>

#include <fmt/format.h>
#include <unistd.h>

#include "tools/cli/errors.hpp"
#include "tools/session/node_kind.hpp"
#include "tools/support/text.hpp"

namespace bowline::tools {

namespace {

Result<void> set(Config& config, std::string_view key, const std::string& value, const std::string& option) {
    if (Result<void> done = config.set(key, value); !done) {
        return usage_error(option + ": " + done.error().message);
    }
    return {};
}

Result<void> apply(Config& config, const CommonOptions& options) {
    const std::pair<const char*, const std::string&> named[] = {
        {"name", options.name}, {"device", options.device}, {"address", options.address}};
    for (const auto& [key, value] : named) {
        if (value.empty()) {
            continue;
        }
        if (Result<void> done = set(config, key, value, fmt::format("--{}", key)); !done) {
            return done;
        }
    }
    for (const std::string& peer : options.peers) {
        if (Result<void> done = set(config, "peer", peer, "--peer"); !done) {
            return done;
        }
    }
    for (const std::string& text : options.overrides) {
        const std::size_t equals = text.find('=');
        if (equals == std::string::npos) {
            return usage_error(fmt::format("-o {}: must be KEY=VALUE; `bowline keys` lists the keys", excerpt(text)));
        }
        if (Result<void> done = set(config, text.substr(0, equals), text.substr(equals + 1), "-o"); !done) {
            return done;
        }
    }
    return {};
}

/// Containers that share a host group can have the same process id, so the name also has some digits of the time.
std::string made_up_name(const std::string& stem) {
    static const auto kMicroseconds =
        std::chrono::system_clock::now().time_since_epoch() / std::chrono::microseconds(1);
    return fmt::format("{}-{}-{:04x}", stem, ::getpid(), kMicroseconds % 0x10000);
}

void apply_defaults(Config& config, const std::string& name_stem) {
    if (config.device.empty() && config.address.empty() && config.peers.empty() && config.etcd.empty()) {
        config.device = "host";
    }
    if (config.name.empty() && config.peers.empty() && discovers_in_host_group(config)) {
        config.name = made_up_name(name_stem);
    }
}

// Adds an option converted by `parse`, which returns nullopt for invalid text. `expected` describes valid input.
template <typename Value, typename Parse>
Option add_parsed(Command& command, const std::string& name, Value& value, const std::string& help, Parse parse,
                  const char* type, const char* expected, std::string_view units) {
    return command
        .add_option_function(
            name,
            [&value, parse, expected, units](const std::string& text) {
                const auto parsed = parse(text);
                value = parsed.value_or(value);
                return parsed ? "" : fmt::format("must be {}, not '{}'; {}", expected, text, units);
            },
            help)
        .type_name(type);
}

}  // namespace

Result<Config> CommonOptions::config() const {
    Result<Config> config =
        config_file.empty() ? Result<Config>(Config()) : Config::load(config_file == "-" ? "/dev/stdin" : config_file);
    if (!config) {
        return config;
    }
    if (const Result<void> done = apply(*config, *this); !done) {
        return done.error();
    }
    if (!name_stem.empty()) {
        apply_defaults(*config, name_stem);
    }
    if (const Result<void> valid = config->validate(); !valid) {
        const std::string where = config_file.empty() ? "" : config_file + ": ";
        std::string message = valid.error().message;
        for (const char* const key : {"name", "device"}) {
            if (message.starts_with(fmt::format("key '{}' is missing: it must be", key))) {
                message += fmt::format("; give it with --{}", key);
            }
        }
        return usage_error(where + message);
    }
    return config;
}

bool CommonOptions::has_made_up_name(const Config& config) const { return config.name == made_up_name(name_stem); }

void bind_common_with_defaults(Command& command, CommonOptions& options) {
    options.name_stem = command.name();
    bind_common(command, options);
}

void bind_common(Command& command, CommonOptions& options) {
    const bool has_defaults = !options.name_stem.empty();
    const char* const group = "Engine";
    command.add_option("--config", options.config_file, "TOML file with this node's configuration")
        .type_name("FILE")
        .group(group);
    command
        .add_option(
            "--name", options.name,
            has_defaults ? "this node's name; on the device host, one is made up by default" : "this node's name")
        .type_name("NAME")
        .group(group);
    command
        .add_option("--device", options.device, "device to run on: udp, host, pci:ADDRESS, ... (see `bowline devices`)")
        .type_name("DEVICE")
        .default_str(has_defaults ? "host" : "")
        .group(group);
    command
        .add_option("--address", options.address,
                    "this node's IPv4 or IPv6 address, or both; /N is optional on udp, and host needs no address")
        .type_name("IP/N[,IP/N]")
        .group(group);
    command.add_option("--peer", options.peers, "add a peer; on udp, ADDRESS can be a host name; may be repeated")
        .type_name("NAME=ADDRESS[:PORT][,MAC]")
        .one_each_time()
        .group(group);
    command.add_option("-o", options.overrides, "change any setting (`bowline keys` lists them); may be repeated")
        .type_name("KEY=VALUE")
        .one_each_time()
        .group(group);
    command.add_option("--cpu", options.cpu, "CPU to pin this command's polling thread to").type_name("N").group(group);
}

void bind_json(Command& command, bool& json) { command.add_flag("--json", json, "print results as JSON"); }

Option add_duration(Command& command, const std::string& name, Duration& value, const std::string& help) {
    return add_parsed(command, name, value, help, parse_duration, "DURATION",
                      "a duration such as '500us', '10ms' or '5s'", kDurationUnitsHint)
        .default_str(format_duration(value));
}

Option add_size(Command& command, const std::string& name, std::uint64_t& value, const std::string& help) {
    return add_parsed(command, name, value, help, parse_size, "BYTES", "a size such as 64, '16KiB' or '1MiB'",
                      kSizeUnitsHint)
        .default_str(format_size(value));
}

Option add_rate(Command& command, const std::string& name, double& value, const std::string& help) {
    return add_parsed(command, name, value, help, parse_rate, "RATE", "a rate above 0 such as 5000, '100k' or '1.5M'",
                      "the suffixes are k, M and G");
}

std::optional<double> parse_rate(const std::string& text) {
    double value = 0;
    const char* const end = text.data() + text.size();
    const auto [stopped, error] = std::from_chars(text.data(), end, value);
    if (error != std::errc{}) {
        return std::nullopt;
    }
    const std::string unit = lower_case({stopped, static_cast<std::size_t>(end - stopped)});
    const double factor = unit.empty() ? 1.0 : unit == "k" ? 1e3 : unit == "m" ? 1e6 : unit == "g" ? 1e9 : 0.0;
    value *= factor;
    // Beyond any machine and any patience, and they keep derived values within 64 bits.
    constexpr double least = 1e-9;
    constexpr double most = 1e12;
    return value >= least && value <= most ? std::optional(value) : std::nullopt;
}

}  // namespace bowline::tools
