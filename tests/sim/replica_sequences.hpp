#pragma once

#include <cstddef>

#include "log_sequences.hpp"

namespace bowline::sim {

/// The exhaustive exploration of a replicated topic: every sequence of up to `length` steps, each as a scenario of its
/// own. A and B are the replicas, and S submits and reads.
[[nodiscard]] LogSequencesResult run_all_for_replicas(std::size_t length);

}  // namespace bowline::sim
