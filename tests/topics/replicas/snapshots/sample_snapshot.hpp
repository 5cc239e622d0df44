#pragma once

#include <cstddef>
#include <vector>

#include "topics/replicas/snapshots/snapshot_file.hpp"

namespace bowline::topics::replicas {

inline std::vector<std::byte> sample_state(std::size_t bytes) {
    std::vector<std::byte> state(bytes);
    for (std::size_t at = 0; at != bytes; ++at) {
        state[at] = static_cast<std::byte>(at % 251);
    }
    return state;
}

/// The content of a sound file with that state.
inline std::vector<std::byte> sample_snapshot(SnapshotId id, std::size_t state_bytes) {
    const std::vector<std::byte> state = sample_state(state_bytes);
    std::vector<std::byte> file = snapshot_header(id, state);
    file.insert(file.end(), state.begin(), state.end());
    return file;
}

}  // namespace bowline::topics::replicas
