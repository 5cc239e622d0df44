#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

namespace bowline::tools {

struct JournalBench {
    std::string program;  ///< bench/journal
    std::string folder;   ///< on the disk to measure; exists, and is removed by the caller
    std::array<int, 2> cpus{};
    std::size_t pairs = 5;
    std::int64_t time_ms = 500;
    bool quick = false;  ///< restarts are compared on journals of a 64th of the size, with as many files
    /// Called before each case with its name, and with the part as far as it is measured, which may be null.
    std::function<void(const std::string& next, const nlohmann::ordered_json& so_far)> on_case = {};
};

/// Measures the journal beside bare writes and reads, and returns `journal` of report.json. What fails or has no room
/// is left out with a warning. On a stop request, returns the cases so far.
[[nodiscard]] nlohmann::ordered_json measure_journal(const JournalBench& bench, std::vector<std::string>& warnings);

/// Likewise `durable` of report.json, which has the same form: a journaled round trip and commits.
[[nodiscard]] nlohmann::ordered_json measure_durable(const JournalBench& bench, std::vector<std::string>& warnings);

/// One of their `cases`. Each of `pairs` has the figures `engine` and `raw`, in `unit`: "/s", "ns" or "bytes".
[[nodiscard]] nlohmann::ordered_json journal_case(const std::string& name, const std::string& against, const char* unit,
                                                  const nlohmann::ordered_json& pairs);
/// A case's `engine` or `raw`, for people.
[[nodiscard]] std::string journal_figure(const nlohmann::ordered_json& of_case, const char* side);
/// A case as a line for the terminal.
[[nodiscard]] std::string journal_line(const nlohmann::ordered_json& of_case);

}  // namespace bowline::tools
