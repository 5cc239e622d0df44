#pragma once

#include <cstddef>
#include <cstdint>

#include "protocol/wire/address.hpp"
#include "protocol/wire/bytes.hpp"

/// A peer on this machine has a made-up, locally administered MAC address that holds its number. The address never
/// leaves the process: it tells the port which ring to use, and the worker that checksums are not needed.
namespace bowline::protocol::wire {

[[nodiscard]] constexpr MacAddress host_mac(std::uint16_t peer) {
    return {{0xB6, 'h', 's', 't', static_cast<std::uint8_t>(peer >> 8U), static_cast<std::uint8_t>(peer)}};
}
[[nodiscard]] inline bool is_host_mac(const std::byte* mac) { return load_be32(mac) == 0xB668'7374; }
[[nodiscard]] inline bool is_host_mac(const MacAddress& mac) {
    return is_host_mac(static_cast<const std::byte*>(static_cast<const void*>(mac.bytes.data())));
}
[[nodiscard]] inline std::uint16_t peer_of_host_mac(const std::byte* mac) { return load_be16(mac + 4); }

}  // namespace bowline::protocol::wire
