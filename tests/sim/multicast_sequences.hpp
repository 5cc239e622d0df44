#pragma once

#include <cstddef>

#include "log_sequences.hpp"

namespace bowline::sim {

/// The exhaustive exploration of multicast, like that of topics. A publishes; B and C begin on its channel.
[[nodiscard]] LogSequencesResult run_all_for_multicast(std::size_t length);

}  // namespace bowline::sim
