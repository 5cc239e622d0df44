#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "dataplane/large_buffer.hpp"
#include "processor/processor.hpp"

namespace bowline::dataplane {

struct CapturedFrame {
    std::span<const std::byte> bytes;
    std::uint64_t unix_ns = 0;
    bool outgoing = false;
};

/// A bounded queue of copies of frames, from any number of writers to one reader. No writer waits for anybody.
///
/// A writer claims a record by advancing one counter, fills it, and publishes it by storing its size. The reader takes
/// records in the order of the claims and zeroes them, so that a size of zero always means "not yet".
class FrameQueue {
public:
    /// `memory`: zeroed, and a power of two in size.
    explicit FrameQueue(LargeBuffer memory);

    /// Any thread. False if there is no room.
    [[nodiscard]] bool try_push(const CapturedFrame& frame);

    /// The reader. The bytes are valid until pop().
    [[nodiscard]] std::optional<CapturedFrame> front();
    void pop();

private:
    struct Record;
    [[nodiscard]] Record& record_at(std::uint64_t position) const;

    LargeBuffer memory_;
    // In bytes since the start.
    alignas(processor::kLineBytesMax) std::atomic<std::uint64_t> claimed_{0};
    alignas(processor::kLineBytesMax) std::atomic<std::uint64_t> freed_{0};
};

}  // namespace bowline::dataplane
