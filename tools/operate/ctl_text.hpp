#pragma once

#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

namespace bowline::tools {

/// Formats a successful (`"ok": true`) reply to `command` for display. Missing fields, as from another version, are
/// omitted or shown as `-`.
std::string answer_text(std::string_view command, const nlohmann::ordered_json& answer);

/// `21.3us`, `1.5ms`, `2s`; `-` for 0, which means not measured.
std::string time_text(std::int64_t ns);
/// 1234.5 as `1235`, 12345678 as `12.3M`.
std::string rate_text(double rate);

/// The members of a bond, as a table.
std::string bond_text(const nlohmann::ordered_json& members);

}  // namespace bowline::tools
