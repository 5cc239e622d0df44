#pragma once

#include <cstddef>
#include <cstdint>

namespace bowline::dataplane {

/// Copies with streaming stores, which go past the caches. `to` starts a cache line, and the last one is filled with
/// zeros.
void stream_copy(std::byte* to, const std::byte* from, std::uint32_t length);
/// Streaming stores are not ordered before the one that publishes them, so this must come in between.
inline void fence_streamed() { __builtin_ia32_sfence(); }

}  // namespace bowline::dataplane
