#pragma once

// The measuring program's side of the turns of `bowline bench`. docs/reference/BENCHMARKING.md has the protocol, and
// bench/command/ends.hpp is the other side.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string_view>

namespace bowline::tools {

inline constexpr const char* kTurnsVariable = "BOWLINE_BENCH_TURNS";

/// A stretch of traffic. Each part that is not 0 has at least one message.
struct Turn {
    double lead_seconds = 0;  ///< at full speed, and not counted
    double seconds = 0;
};

[[nodiscard]] inline bool is_asked_for_turns() { return std::getenv(kTurnsVariable) != nullptr; }

/// Measures `whole` as one turn and reports it. If `bowline bench` asks for turns, it instead warms up, and then takes
/// the turns that standard input names until that ends.
///
/// `run(turn)` adds to the figures, and `report()` prints them as one line and forgets them. Each returns false on
/// failure, and then so does this. `poll()` lets the transport work once.
template <typename Run, typename Report, typename Poll>
bool take_turns(Turn whole, const Run& run, const Report& report, const Poll& poll) {
    constexpr double kWarmUpSecondsMost = 0.2;
    // An acknowledgement that waited for the next turn would look like a loss, or like a very long round trip.
    constexpr std::chrono::microseconds kSettle(300);
    if (!is_asked_for_turns()) {
        return run(whole) && report();
    }
    const auto take = [&](Turn turn) {
        if (!run(turn)) {
            return false;
        }
        for (const auto end = std::chrono::steady_clock::now() + kSettle; std::chrono::steady_clock::now() < end;) {
            poll();
        }
        return std::puts("ready") >= 0;
    };
    bool is_well = take({.lead_seconds = std::min(whole.seconds, kWarmUpSecondsMost)});
    for (std::array<char, 64> line{};
         is_well && std::fflush(stdout) == 0 && std::fgets(line.data(), line.size(), stdin) != nullptr;) {
        if (constexpr std::string_view kWord = "turn "; std::string_view(line.data()).starts_with(kWord)) {
            char* rest = nullptr;
            const double lead_us = std::strtod(line.data() + kWord.size(), &rest);
            is_well = take({lead_us / 1e6, std::strtod(rest, nullptr) / 1e6});
        } else {
            is_well = report();
        }
    }
    return is_well;
}

}  // namespace bowline::tools
