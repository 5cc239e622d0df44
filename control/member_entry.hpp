#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "protocol/wire/address.hpp"

namespace bowline::control {

/// What one process has published about itself in a store of members. It may be stale or wrong.
struct MemberEntry {
    std::string name;
    std::uint64_t incarnation = 0;
    protocol::wire::Ipv4Address ip{};
    std::uint16_t port = 0;
    std::optional<protocol::wire::MacAddress> mac{};  ///< to be used instead of ARP
    std::int64_t created = 0;                         ///< the store's revision at the first write
    std::int64_t modified = 0;                        ///< and at the latest
    bool readable = true;                             ///< if not, `name` is the entry's key, escaped

    bool operator==(const MemberEntry&) const = default;
};

}  // namespace bowline::control
