#include "dataplane/bulk_copier.hpp"

#include <algorithm>
#include <cstring>

#include <emmintrin.h>

#include "protocol/wire/bytes.hpp"

namespace bowline::dataplane {
namespace {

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
}

}  // namespace

void BulkCopier::copy_unfenced(std::byte* to, const std::byte* from, std::uint32_t length) {
    if (length < kStreamedBytesMin) {
        return copy_with(false, to, from, length);
    }
    const std::uint32_t phase = copies_++ % kCopiesPerChoice;
    if (phase >= 2 * kCopiesPerTrial) {
        has_streamed_ = has_streamed_ || streams();
        return copy_with(streams(), to, from, length);
    }
    const std::uint32_t kind = phase / kCopiesPerTrial;
    const std::uint64_t began = __builtin_ia32_rdtsc();
    has_streamed_ = has_streamed_ || kind == 1;
    copy_with(kind == 1, to, from, length);
    fence();
    // Ticks a cache line, capped so that an interrupt does not decide.
    const auto cost =
        static_cast<std::uint32_t>(std::min<std::uint64_t>((__builtin_ia32_rdtsc() - began) * 64 / length, 100));
    cost_[kind] = cost + (phase % kCopiesPerTrial != 0 ? cost_[kind] : 0);
}

}  // namespace bowline::dataplane
