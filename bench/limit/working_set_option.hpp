#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <CLI/CLI.hpp>

#include "protocol/printable.hpp"
#include "protocol/settings_text.hpp"
#include "tools/traffic/working_set.hpp"

namespace bowline::bench {

/// `--working-set`, as `bowline ping` takes it.
inline void add_working_set(CLI::App& command, std::uint64_t& bytes) {
    const auto rewrite = [](std::string& text) -> std::string {
        const std::optional<std::uint64_t> size = protocol::parse_size(text);
        if (!size || *size > tools::WorkingSet::kBytesMost) {
            return "must be a size such as '8MiB', at most " + protocol::format_size(tools::WorkingSet::kBytesMost) +
                   ", not '" + protocol::excerpt(text) + '\'';
        }
        text = std::to_string(*size);
        return "";
    };
    command.add_option("--working-set", bytes, "walk this much memory after each answer, as an application would")
        ->transform(CLI::Validator(rewrite, ""))
        ->type_name("BYTES");
}

}  // namespace bowline::bench
