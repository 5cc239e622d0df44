#include "dataplane/host/ring_copier.hpp"

#include <algorithm>
#include <cstring>

#include <emmintrin.h>

#include "protocol/wire/bytes.hpp"

namespace bowline::dataplane::host {
namespace {

constexpr std::uint32_t kStreamedBytesMin = 4096;  // below this, the fence costs more than streaming saves
constexpr std::uint32_t kCopiesPerTrial = 16;      // of each kind
constexpr std::uint32_t kCopiesPerChoice = 1024;

void stream_line(std::byte* to, const std::byte* from) {
    for (std::size_t at = 0; at < 64; at += 16) {
        _mm_stream_si128(static_cast<__m128i*>(static_cast<void*>(to + at)),
                         protocol::wire::detail::load<__m128i>(from + at));
    }
}

void copy_with(bool streaming, std::byte* to, const std::byte* from, std::uint32_t length) {
    if (!streaming) {
        std::memcpy(to, from, length);
        return;
    }
    for (; length > 64; length -= 64, to += 64, from += 64) {
        stream_line(to, from);
    }
    std::array<std::byte, 64> last{};
    std::memcpy(last.data(), from, length);
    stream_line(to, last.data());
    _mm_sfence();  // streaming stores are not ordered before the one that publishes them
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
