#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "protocol/time.hpp"

namespace bowline::detail {

/// Shortens the batches of an inline engine whose program takes so long over one that its peers would think it dead.
/// For programs whose loop over the items the library cannot end: bindings, and those with released headers.
class BatchPace {
public:
    /// Batches of up to this many items are never cut: a pause after so few has other causes.
    static constexpr std::size_t kLeast = 16;

    [[nodiscard]] std::size_t limit(std::size_t asked) const { return std::min(asked, most_); }
    /// A batch of `count` items took `time`. Peers suspect this node after about `suspect_after`.
    void on_batch(std::size_t count, protocol::Duration time, protocol::Duration suspect_after) {
        if (time > suspect_after / 3) {
            const protocol::Duration each = time / static_cast<std::int64_t>(count);
            most_ = std::max(static_cast<std::size_t>((suspect_after / 6).ns() / each.ns()), kLeast);
        } else if (time < suspect_after / 16 && count >= most_) {
            most_ *= 2;
        }
    }

private:
    std::size_t most_ = SIZE_MAX;
};

}  // namespace bowline::detail
