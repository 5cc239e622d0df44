#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "bowline/config.hpp"
#include "protocol/key_rule.hpp"
#include "protocol/near_word.hpp"

namespace bowline::engine {

// The table of configuration keys: the single source for TOML files, `-o KEY=VALUE` and the documentation. Pure; any
// thread.

using protocol::ValueKind;

/// A list is an array in TOML, and separated by commas as text. `legal` checks each element.
using ListField = std::vector<std::string> Config::*;

/// The field that a key sets. Integers of every width are assigned from one range-checked 64-bit value.
using Field =
    std::variant<std::string Config::*, std::uint16_t Config::*, std::uint32_t Config::*, std::int64_t Config::*,
                 int Config::*, Config::Mode Config::*, Config::Integrity Config::*, Config::Hugepages Config::*,
                 Config::LogFormat Config::*, Config::Telemetry Config::*, Config::Views Config::*,
                 Config::Exclusion Config::*, Config::OnUncertain Config::*, Config::OnUndelivered Config::*,
                 Config::Congestion Config::*, Config::PublishMac Config::*, Config::RxInterrupts Config::*,
                 Config::RxTimestamps Config::*, Config::TxChecksumOffload Config::*, Config::Security Config::*,
                 Config::CoreDumps Config::*, Config::HostReads Config::*, Config::HostSecurity Config::*,
                 Config::WhenFull Config::*, Config::Prefault Config::*, Config::ArrivalTimes Config::*,
                 Config::ReplicaPriority Config::*, ListField>;

struct Key : protocol::KeyRule {
    Field field;
    std::string_view help;
    std::string_view shape = {};                     ///< text keys: describes the allowed values
    bool (*legal)(std::string_view text) = nullptr;  ///< text keys: checks a value
    std::int64_t unit = 1;                           ///< the field's unit: 1 MiB for `memory`
    bool zero_is_auto = false;                       ///< the word `auto` stands for 0
};

/// All keys, in documentation order. Excludes the `[[peer]]` tables.
std::span<const Key> config_keys();

/// Returns the named key, or nullptr.
const Key* find_key(std::string_view name);

/// 1 to 63 printable ASCII characters, no spaces: the limits of a name on the wire.
bool is_legal_name(std::string_view name);

using protocol::closest;

/// A raw value: typed if it comes from TOML, otherwise text.
using Value = std::variant<std::string, std::int64_t, bool>;

/// Sets `key` in `config`. A `typed` source (TOML) must give numbers as numbers; otherwise text is converted. Returns
/// an error message (`must be 1 to 65535, not 70000`), or nullopt on success.
std::optional<std::string> assign(Config& config, const Key& key, const Value& value, bool typed);

/// Formats the value of `key` in configuration syntax.
std::string value_text(const Config& config, const Key& key);

/// The value of a setting that has not been set. Unlike value_text(), it does not resolve `auto`.
std::string default_text(const Key& key);

/// Describes the valid values of `key`: `500us to 10s`, `a power of two, 2 to 16384`, `auto, on or off`.
std::string allowed_text(const Key& key);

/// Generates the Markdown key reference, docs/reference/CONFIGURATION.md.
std::string configuration_reference();

}  // namespace bowline::engine
