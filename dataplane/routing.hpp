#pragma once

#include <cstdint>

namespace bowline::dataplane {

/// Who finds the next hop of a packet, and answers for this node's address.
enum class Routing : std::uint8_t {
    ethernet,  ///< this node: ARP, neighbour discovery, MLD
    kernel,    ///< the kernel: a frame's MAC addresses and checksums mean nothing
};

}  // namespace bowline::dataplane
