#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace bowline::dataplane {

/// What only netlink says about a kernel interface.
struct LinkFacts {
    int index = 0;           ///< 0: there is no such interface
    int master = 0;          ///< the index of its bond or bridge
    int lower = 0;           ///< the index of the interface that a VLAN is on
    std::uint16_t vlan = 0;  ///< its id, if it is one
    std::string kind;        ///< of a virtual interface, such as "veth" or "macvlan"; empty for a card
    bool has_xdp_program = false;

    static LinkFacts of(const std::string& interface);
    static std::vector<LinkFacts> all();
};

/// Some interfaces hand an XDP program on to their members, whose packets cannot reach a socket on the interface
/// itself. Says so and names a device to use instead, or returns an empty string.
[[nodiscard]] std::string why_xdp_is_deaf(const std::string& interface);

}  // namespace bowline::dataplane
