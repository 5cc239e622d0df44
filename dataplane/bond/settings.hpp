#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "protocol/time.hpp"
#include "protocol/wire/address.hpp"

namespace bowline::dataplane::bond {

using Member = std::uint32_t;  ///< 0 or 1
inline constexpr std::size_t kMembers = 2;
inline constexpr std::size_t kTargetsMax = 16;
inline constexpr std::uint32_t kArpRateLeast = 10;

[[nodiscard]] constexpr Member other(Member member) { return member ^ 1U; }

/// The options of `bond:` (docs/operate/CARDS.md).
struct Settings {
    std::optional<Member> primary = {};
    /// Longer than the 2 s within which a peer of 0.5.0 takes a return for an address conflict.
    protocol::Duration up_delay = protocol::Duration::s(5);
    protocol::Duration interval = protocol::Duration::ms(50);  ///< 0: only the links are watched
    std::uint32_t missed_max = 2;
    std::vector<protocol::wire::IpAddress> targets = {};  ///< asked beside the node's neighbours
    /// ARP frames of one member in any second; 0: no limit. Switches that inspect ARP allow 15 by default.
    std::uint32_t arp_rate_max = 14;
    bool may_be_separate = false;  ///< see Choice::is_spared()
};

}  // namespace bowline::dataplane::bond
