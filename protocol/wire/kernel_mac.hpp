#pragma once

#include "protocol/wire/address.hpp"

/// Where the kernel routes, frames have these made-up MAC addresses. They never leave the process.
namespace bowline::protocol::wire {

inline constexpr MacAddress kOwnMac{{0x02, 0, 0, 0, 0, 1}};
inline constexpr MacAddress kKernelMac{{0x02, 0, 0, 0, 0, 2}};  ///< every peer's next hop
/// Replaces that for a peer that takes padding. It is none that somebody would choose for a peer behind `bowline
/// share`.
inline constexpr MacAddress kPaddedMac{{0xB6, 0x70, 0x61, 0x64, 0x9E, 0x37}};

}  // namespace bowline::protocol::wire
