#pragma once

#include <cstdint>
#include <optional>

#include "protocol/wire/address.hpp"

namespace bowline::protocol::wire {

/// Stands in for a source MAC address between a bond and its node, if a group is joined on one member only: in an IGMP
/// or MLD report for that member, and in every query. It never leaves the process. Pure; any thread.
struct MemberMark {
    std::uint8_t member = 0;
    bool keeps_source = false;  ///< the report's IP address has been chosen for that member's network

    [[nodiscard]] constexpr MacAddress mac() const {
        return {{kFirst, 0, 0, 0, static_cast<std::uint8_t>(keeps_source), member}};
    }
    [[nodiscard]] static constexpr std::optional<MemberMark> of(MacAddress mac) {
        return mac.bytes[0] == kFirst ? std::optional(MemberMark{mac.bytes[5], mac.bytes[4] != 0}) : std::nullopt;
    }

    static constexpr std::uint8_t kFirst = 0xFF;  ///< no station's address begins so
};

}  // namespace bowline::protocol::wire
