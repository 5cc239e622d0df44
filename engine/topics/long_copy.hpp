#pragma once

#include <chrono>
#include <cstddef>
#include <span>

#include "bowline/config.hpp"
#include "engine/threads/workers.hpp"

namespace bowline::engine {

/// Keeps a node and its replicas from being taken for dead while its owner copies a snapshot. Thread: the owner, also
/// in a handler.
class LongCopy {
public:
    LongCopy(Workers& workers, const Config& config);

    /// Call between the steps of the copy.
    void keep_alive();
    /// Copies `from`, and gives its pages back to the system as it goes. Its content is lost.
    void move(std::span<std::byte> from, std::byte* to);

private:
    Workers& workers_;
    const std::chrono::nanoseconds interval_;
    std::chrono::steady_clock::time_point due_;
};

}  // namespace bowline::engine
