#pragma once

#include <atomic>
#include <cstdint>

namespace bowline::detail {

/// Limits the lines about losses whose events no handler takes. Any thread.
struct DiscardedEvents {
    static constexpr unsigned kLinesPerSecond = 10;

    std::atomic<std::int64_t> second{0};  ///< by the engine's clock
    std::atomic<unsigned> count{0};       ///< in that second
};

}  // namespace bowline::detail
