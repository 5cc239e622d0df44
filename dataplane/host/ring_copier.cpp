#include "dataplane/host/ring_copier.hpp"

#include <algorithm>
#include <cstring>

#include "dataplane/stream_copy.hpp"

namespace bowline::dataplane::host {
namespace {

constexpr std::uint32_t kStreamedBytesMin = 4096;  // below this, the fence costs more than streaming saves
constexpr std::uint32_t kCopiesPerTrial = 16;      // of each kind
constexpr std::uint32_t kCopiesPerChoice = 1024;

void copy_with(bool streaming, std::byte* to, const std::byte* from, std::uint32_t length) {
    if (!streaming) {
        std::memcpy(to, from, length);
        return;
    }
    stream_copy(to, from, length);
    fence_streamed();
}

}  // namespace

void RingCopier::copy(std::byte* to, const std::byte* from, std::uint32_t length) {
    if (length < kStreamedBytesMin) {
        return copy_with(false, to, from, length);
    }
    const std::uint32_t phase = copies_++ % kCopiesPerChoice;
    if (phase >= 2 * kCopiesPerTrial) {
        return copy_with(cost_[1] < cost_[0], to, from, length);
    }
    const std::uint32_t kind = phase / kCopiesPerTrial;
    const std::uint64_t began = __builtin_ia32_rdtsc();
    copy_with(kind == 1, to, from, length);
    // Ticks a cache line, capped so that an interrupt does not decide.
    const auto cost =
        static_cast<std::uint32_t>(std::min<std::uint64_t>((__builtin_ia32_rdtsc() - began) * 64 / length, 100));
    cost_[kind] = cost + (phase % kCopiesPerTrial != 0 ? cost_[kind] : 0);
}

}  // namespace bowline::dataplane::host
