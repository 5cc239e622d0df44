#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "protocol/topics/frames.hpp"

namespace bowline::dataplane::topics {

/// Many bytes for one peer. The worker sends them in frames that fill its packets, taking turns with the peer's topics.
/// Later commands overtake them. The application's thread owns this, and leaves it alone until `is_sent`, or until the
/// stream's generation has ended.
struct Bulk {
    protocol::topics::Frame header;
    std::array<std::uint64_t, 2> prefix{};  ///< the first words of each frame
    std::vector<std::byte> bytes;           ///< whole words
    std::atomic<bool> is_sent{false};

    // The worker's.
    std::size_t packed = 0;
    Bulk* next = nullptr;
};

}  // namespace bowline::dataplane::topics
