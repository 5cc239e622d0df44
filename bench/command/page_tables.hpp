#pragma once

#include <string>
#include <vector>

#include <nlohmann/json.hpp>

namespace bowline::tools {

// The non-chart parts of the page, all rendered from a bench_report(). Pure.

using Json = nlohmann::ordered_json;

/// "1.25 µs".
[[nodiscard]] std::string micro(double ns);
/// A value as escaped text.
[[nodiscard]] std::string text_of(const Json& value);

/// Collapsed tables of all results for these cases, with their spread.
[[nodiscard]] std::string result_tables(const std::vector<const Json*>& round_trips,
                                        const std::vector<const Json*>& offered,
                                        const std::vector<const Json*>& floods);
/// Breaks a small round trip down into device, Bowline and remainder, per medium.
[[nodiscard]] std::string cost_section(const Json& report);
[[nodiscard]] std::string topics_section(const Json& report);
/// A row for each contestant of each side-by-side case.
[[nodiscard]] std::string side_by_side_tables(const Json& results);
[[nodiscard]] std::string journal_section(const Json& report);
[[nodiscard]] std::string scale_table(const Json& report);
/// How each peer was set up.
[[nodiscard]] std::string settings_section(const Json& report);
/// Machine, device and build.
[[nodiscard]] std::string facts_section(const Json& report);

}  // namespace bowline::tools
