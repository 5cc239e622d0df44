#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace bowline::fuzz {

using Bytes = std::vector<std::byte>;
using ByteView = std::span<const std::byte>;

/// Reads an input as a script, from the front and little-endian. Past the end every number is 0, so that any bytes are
/// a script.
class Input {
public:
    Input(const std::uint8_t* data, std::size_t size) : rest_(std::as_bytes(std::span(data, size))) {}

    [[nodiscard]] bool done() const { return rest_.empty(); }
    /// Fewer at the end.
    ByteView bytes(std::size_t count) {
        const ByteView taken = rest_.first(std::min(count, rest_.size()));
        rest_ = rest_.subspan(taken.size());
        return taken;
    }
    ByteView rest() { return bytes(rest_.size()); }
    std::uint8_t u8() { return done() ? std::uint8_t{0} : std::to_integer<std::uint8_t>(bytes(1).front()); }
    std::uint16_t u16() {
        const unsigned low = u8();
        return static_cast<std::uint16_t>(low | unsigned{u8()} << 8U);
    }
    std::uint32_t u32() {
        const std::uint32_t low = u16();
        return low | std::uint32_t{u16()} << 16U;
    }
    /// One of an enumeration that ends with `count`.
    template <typename Choice>
    Choice choice() {
        return static_cast<Choice>(u8() % static_cast<unsigned>(Choice::count));
    }

private:
    ByteView rest_;
};

}  // namespace bowline::fuzz
