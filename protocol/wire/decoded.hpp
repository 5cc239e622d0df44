#pragma once

#include <cstddef>
#include <cstdint>
#include <type_traits>

#include "protocol/named_enum.hpp"

namespace bowline::protocol::wire {

// clang-format off
/// Why a UDP payload is not a valid Bowline packet. The receiver counts each kind separately and drops the packet
/// without replying.
BOWLINE_NAMED_ENUM(DecodeError, std::uint8_t,
    none,           ///< no error
    too_short,      ///< shorter than the fixed header
    bad_magic,      ///< wrong magic: another protocol's datagram
    bad_version,    ///< unsupported Bowline version
    bad_type,       ///< unknown packet type
    bad_flags,      ///< flags that are unknown, invalid for this type, or contradictory
    reserved_set,   ///< a reserved field is not 0
    bad_extension,  ///< an extension is truncated or has invalid values
    bad_body,       ///< a control body has the wrong size or invalid values
    bad_name,       ///< a node name is empty, too long, or not printable ASCII
    bad_frame,      ///< frames do not fill the content exactly, or are in an invalid order
    empty_data,     ///< DATA without a frame
)
// clang-format on

/// Number of DecodeError values, including `none`; sizes the counter tables.
inline constexpr std::size_t kDecodeErrors = static_cast<std::size_t>(DecodeError::empty_data) + 1;

/// A validated value or a DecodeError.
template <typename T>
class [[nodiscard]] Decoded {
    static_assert(std::is_trivially_copyable_v<T> && std::is_trivially_destructible_v<T>);

public:
    constexpr Decoded(DecodeError error) : error_(error) {}  // NOLINT(google-explicit-constructor): returned by name
    constexpr Decoded(const T& value) : value_(value) {}     // NOLINT(google-explicit-constructor): returned as it is

    /// Constructs the value in place, saving the hot path a clear and a copy. `make` receives the value's storage and
    /// returns a DecodeError; on failure it need not construct anything.
    template <typename Make>
    static Decoded made_by(Make make) {
        Decoded decoded(DecodeError::none);
        decoded.error_ = make(&decoded.value_);
        return decoded;
    }

    [[nodiscard]] constexpr explicit operator bool() const { return error_ == DecodeError::none; }
    [[nodiscard]] constexpr bool has_value() const { return error_ == DecodeError::none; }
    [[nodiscard]] constexpr DecodeError error() const { return error_; }

    /// Requires a value.
    [[nodiscard]] constexpr const T& operator*() const { return value_; }
    [[nodiscard]] constexpr const T* operator->() const { return &value_; }

private:
    union {
        T value_;  ///< constructed only if error_ is none; otherwise left uninitialized
    };
    DecodeError error_ = DecodeError::none;
};

}  // namespace bowline::protocol::wire
