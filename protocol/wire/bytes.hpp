#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>

/// Unaligned integer loads and stores in the named byte order. Pure; any thread. The caller checks bounds. Each
/// compiles to one move, plus at most one byte swap.
namespace bowline::protocol::wire {

static_assert(std::endian::native == std::endian::little, "Bowline's wire code assumes a little-endian machine");

namespace detail {

template <typename T>
[[nodiscard]] inline T load(const std::byte* from) {
    T value;
    std::memcpy(&value, from, sizeof(value));
    return value;
}

template <typename T>
inline void store(std::byte* to, T value) {
    std::memcpy(to, &value, sizeof(value));
}

}  // namespace detail

[[nodiscard]] inline std::uint8_t load_u8(const std::byte* from) { return std::to_integer<std::uint8_t>(*from); }
[[nodiscard]] inline std::uint16_t load_le16(const std::byte* from) { return detail::load<std::uint16_t>(from); }
[[nodiscard]] inline std::uint32_t load_le32(const std::byte* from) { return detail::load<std::uint32_t>(from); }
[[nodiscard]] inline std::uint64_t load_le64(const std::byte* from) { return detail::load<std::uint64_t>(from); }
/// For a value from memory that another process may be writing: the compiler cannot go back and read it a second time,
/// between its check and its use.
[[nodiscard]] inline std::uint32_t read_once(std::uint32_t value) {
    asm("" : "+r"(value));
    return value;
}
[[nodiscard]] inline std::uint16_t load_be16(const std::byte* from) { return std::byteswap(load_le16(from)); }
[[nodiscard]] inline std::uint32_t load_be32(const std::byte* from) { return std::byteswap(load_le32(from)); }

inline void store_u8(std::byte* to, std::uint8_t value) { *to = std::byte{value}; }
inline void store_le16(std::byte* to, std::uint16_t value) { detail::store(to, value); }
inline void store_le32(std::byte* to, std::uint32_t value) { detail::store(to, value); }
inline void store_le64(std::byte* to, std::uint64_t value) { detail::store(to, value); }
inline void store_be16(std::byte* to, std::uint16_t value) { detail::store(to, std::byteswap(value)); }
inline void store_be32(std::byte* to, std::uint32_t value) { detail::store(to, std::byteswap(value)); }

}  // namespace bowline::protocol::wire
