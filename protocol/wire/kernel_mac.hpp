#pragma once

#include "protocol/wire/address.hpp"

/// Where the kernel routes, frames have these made-up MAC addresses. They never leave the process.
namespace bowline::protocol::wire {

inline constexpr MacAddress kOwnMac{{0x02, 0, 0, 0, 0, 1}};
inline constexpr MacAddress kKernelMac{{0x02, 0, 0, 0, 0, 2}};  ///< every peer's next hop
inline constexpr MacAddress kPaddedMac{{0x02, 0, 0, 0, 0, 3}};  ///< replaces that for a peer that takes padding

}  // namespace bowline::protocol::wire
