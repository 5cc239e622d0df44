#pragma once

#include <cstddef>
#include <string_view>

#include "log_sequences.hpp"

namespace bowline::sim {

/// The exhaustive exploration of topics: every sequence of up to `length` steps, each as a scenario of its own.
/// `nodes`: its first lines; A publishes and B subscribes.
[[nodiscard]] LogSequencesResult run_all_for_topics(std::string_view nodes, std::size_t length);

}  // namespace bowline::sim
