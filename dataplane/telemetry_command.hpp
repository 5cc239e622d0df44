#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace bowline::dataplane {

/// Longer text is cut, and ends in `...`.
inline constexpr std::size_t kTelemetryTextMax = 127;

/// A DPDK telemetry reply: a list of strings, or fields that may be nested.
struct TelemetryField;
using TelemetryFields = std::vector<TelemetryField>;
using TelemetryValue = std::variant<std::uint64_t, std::string, TelemetryFields>;
struct TelemetryField {
    std::string name;
    TelemetryValue value;
};
using TelemetryAnswer = std::variant<std::vector<std::string>, TelemetryFields>;

/// A telemetry socket command, such as `/bowline/peers`, with its `/help` text.
struct TelemetryCommand {
    std::string name;
    std::string help;
    /// `parameters`: the text after the first comma. Called on a DPDK thread, one call at a time.
    std::function<TelemetryAnswer(std::string_view parameters)> answer;
    /// The parameter is the number of entries to skip. An answer that DPDK would cut short ends with `more`: the
    /// command that fetches the rest.
    bool paged = false;
};

}  // namespace bowline::dataplane
