#pragma once

#include <optional>
#include <string_view>

#include "protocol/wire/address.hpp"

namespace bowline::protocol::multicast {

/// The groups among which topics are spread. A plain value.
struct Prefix {
    /// "239.9.0.0/24" or "ff15::900/120"; an address alone is one group. Nothing unless that is a multicast address
    /// without a bit beyond the prefix, all of whose addresses are.
    [[nodiscard]] static std::optional<Prefix> parse(std::string_view text);

    /// Both ends work this out for themselves, so it is part of the protocol. Only the last 32 bits vary.
    [[nodiscard]] wire::IpAddress group_of(std::string_view cluster, std::string_view topic) const;
    [[nodiscard]] bool overlaps(const Prefix& other) const;

    wire::IpAddress first;
    unsigned bits = 32;
};

}  // namespace bowline::protocol::multicast
