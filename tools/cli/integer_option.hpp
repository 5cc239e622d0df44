#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

#include <CLI/CLI.hpp>

#include "protocol/printable.hpp"
#include "protocol/settings_text.hpp"

namespace bowline::tools {

/// A transform that every integer option needs: on its own, CLI11 reads `010` as octal and answers `1e6` with "Could
/// not convert". Rewrites what protocol::parse_count() accepts as plain decimal.
template <typename Integer>
CLI::Validator decimal() {
    const auto rewrite = [](std::string& text) -> std::string {
        using Limits = std::numeric_limits<Integer>;
        if (text.empty()) {
            return "";  // CLI11 takes this as no value
        }
        CLI::detail::trim(text);
        const bool negative = text.starts_with('-');
        const std::optional<std::uint64_t> size =
            protocol::parse_count(std::string_view(text).substr(negative ? 1 : 0));
        if (!size) {
            return "must be a whole number such as 10 or 1e3, not '" + protocol::excerpt(text) + '\'';
        }
        const std::uint64_t most =
            negative ? 0 - static_cast<std::uint64_t>(Limits::min()) : static_cast<std::uint64_t>(Limits::max());
        if (*size > most) {
            return "must be a whole number, " + std::to_string(Limits::min()) + " to " + std::to_string(Limits::max()) +
                   ", not '" + protocol::excerpt(text) + '\'';
        }
        text = std::string(negative ? "-" : "").append(std::to_string(*size));
        return "";
    };
    return {rewrite, ""};
}

/// CLI::App::add_option() with decimal().
template <typename Integer>
CLI::Option* add_integer(CLI::App& command, const std::string& name, Integer& value, const std::string& help) {
    static_assert(std::is_integral_v<Integer>);
    return command.add_option(name, value, help)->transform(decimal<Integer>());
}

}  // namespace bowline::tools
