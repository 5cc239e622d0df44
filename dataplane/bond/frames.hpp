#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "dataplane/bond/settings.hpp"

namespace bowline::dataplane::bond {

/// IEEE 802 keeps it for local use.
inline constexpr std::uint16_t kEtherTypeBeacon = 0x88B6;

/// A beacon, ARP or neighbour discovery, on its way between a worker and the bond's Monitor.
struct Frame {
    Member member = 0;
    bool is_from_node = false;  ///< the node sends it, or the Monitor announces the node's address
    std::uint16_t length = 0;
    std::array<std::byte, 120> bytes{};

    [[nodiscard]] std::span<const std::byte> view() const { return std::span(bytes).first(length); }
};

}  // namespace bowline::dataplane::bond
