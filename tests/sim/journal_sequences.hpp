#pragma once

#include <cstddef>
#include <string_view>

#include "log_sequences.hpp"

/// The exhaustive exploration of journals. A publishes, and B subscribes and stores its position. `delivery`: "synced",
/// or nothing. `settings`: further lines of the scenario.
namespace bowline::sim {

/// Every sequence of up to `length` steps, each as a scenario of its own.
[[nodiscard]] LogSequencesResult run_all_for_journals(std::string_view delivery, std::size_t length,
                                                      std::string_view settings = {});

/// A power cut in each of the first `changes` changes of the disk, each combined with one in each of the first
/// `changes` of the next process.
[[nodiscard]] LogSequencesResult cut_power_everywhere(std::string_view delivery, std::size_t changes,
                                                      std::string_view settings = {});

}  // namespace bowline::sim
