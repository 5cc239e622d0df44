#include "dataplane/stream_copy.hpp"

#include <array>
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

}  // namespace

void stream_copy(std::byte* to, const std::byte* from, std::uint32_t length) {
    for (; length > 64; length -= 64, to += 64, from += 64) {
        stream_line(to, from);
    }
    std::array<std::byte, 64> last{};
    std::memcpy(last.data(), from, length);
    stream_line(to, last.data());
}

}  // namespace bowline::dataplane
