#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

/// The exhaustive exploration of the log. Shared memory cannot be saved and restored as the states of sim/exhaustive
/// are, so each sequence of steps is a scenario of its own, run from the start under the whole oracle.
namespace bowline::sim {

struct LogSequences {
    std::string_view nodes;     ///< the first lines of each scenario; A writes and B reads
    std::size_t length = 0;     ///< of the longest sequences
    bool has_all_steps = true;  ///< otherwise only those that concern the cursor most
};

struct LogSequencesResult {
    std::uint64_t runs = 0;
    std::uint64_t delivered = 0;
    std::uint64_t reported = 0;
    std::uint64_t topic_messages = 0;
    std::uint64_t topic_gaps = 0;
    std::uint64_t replayed = 0;
    std::uint64_t rewinds = 0;
    std::string failure;  ///< of a shortest sequence that fails, with its scenario; empty if none does
};

/// Runs the scenario of every sequence of up to `longest` numbers below `steps`.
[[nodiscard]] LogSequencesResult run_sequences(std::size_t longest, std::size_t steps,
                                               const std::function<std::string(std::span<const std::size_t>)>& text_of);
[[nodiscard]] LogSequencesResult run_all(const LogSequences& sequences);

}  // namespace bowline::sim
