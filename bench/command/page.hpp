#pragma once

#include <string>

#include <nlohmann/json.hpp>

namespace bowline::tools {

/// Renders a bench_report() as one self-contained HTML page: no other files, scripts or network access.
[[nodiscard]] std::string html_page(const nlohmann::ordered_json& report);

}  // namespace bowline::tools
