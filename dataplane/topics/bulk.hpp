#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "protocol/check.hpp"
#include "protocol/topics/frame_codec.hpp"

namespace bowline::dataplane::topics {

/// Many bytes for one peer. The worker sends them in frames that fill its packets, taking turns with the peer's topics.
/// Later commands overtake them. The application's thread owns this, and leaves it alone until `is_sent`, or until the
/// stream's generation has ended.
struct Bulk {
    /// Each frame begins as this one does, whose body is two words.
    template <typename Typed>
    void set_start(const Typed& typed) {
        header = typed.header();
        const std::size_t length = protocol::topics::encode_frame_body(typed, prefix);
        BOWLINE_CHECK(length == prefix.size());
    }

    protocol::topics::FrameHeader header;
    std::array<std::byte, 16> prefix{};
    std::vector<std::byte> bytes;  ///< whole words
    std::atomic<bool> is_sent{false};

    // The worker's.
    std::size_t packed = 0;
    Bulk* next = nullptr;
};

}  // namespace bowline::dataplane::topics
