#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "protocol/wire/bytes.hpp"

/// The kernel takes only datagrams of one length as a train. So a peer that has announced wire::kFeaturePadding may get
/// zeros in front of a packet, whose own first byte is never 0.
namespace bowline::dataplane::udp {

/// A train's padding is at most one part in so many of its packets' bytes.
inline constexpr std::size_t kBytesPerPadding = 10;

/// A datagram that has nothing but zeros is left as it is, and is malformed.
[[nodiscard]] inline std::span<const std::byte> without_padding(std::span<const std::byte> datagram) {
    std::size_t at = 0;
    while (at + sizeof(std::uint64_t) <= datagram.size() && protocol::wire::load_le64(&datagram[at]) == 0) {
        at += sizeof(std::uint64_t);
    }
    while (at != datagram.size() && datagram[at] == std::byte{}) {
        ++at;
    }
    return datagram.subspan(at != datagram.size() ? at : 0);
}

}  // namespace bowline::dataplane::udp
