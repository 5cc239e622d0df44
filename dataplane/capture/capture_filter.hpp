#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "protocol/wire/address.hpp"

namespace bowline::dataplane {

/// Selects packets to capture: those to or from the peer that have one of the types.
struct CaptureFilter {
    protocol::wire::IpAddress peer_ip;  ///< unspecified: any peer
    std::uint32_t types = 0;            ///< one bit per wire::Type; 0: all types and non-Bowline packets (ARP, ICMP)
    std::uint16_t peer_port = 0;        ///< of its datagrams; 0: any

    [[nodiscard]] bool passes(std::span<const std::byte> frame) const;
};

}  // namespace bowline::dataplane
