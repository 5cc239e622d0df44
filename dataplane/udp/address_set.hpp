#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>

#include "protocol/wire/address.hpp"

namespace bowline::dataplane::udp {

/// A set of addresses in fixed memory, for hints: now and then it takes one address for another.
class AddressSet {
public:
    void add(protocol::wire::IpAddress address) { bits_[place_of(address)] = true; }
    void remove(protocol::wire::IpAddress address) { bits_[place_of(address)] = false; }
    [[nodiscard]] bool has(protocol::wire::IpAddress address) const { return bits_[place_of(address)]; }

private:
    static constexpr unsigned kPlaceBits = 12;

    static std::size_t place_of(protocol::wire::IpAddress address) {
        const protocol::wire::IpAddress::Words& words = address.words();
        return (words[0] + words[1] + words[2] + words[3]) * std::uint32_t{0x9E37'79B1} >> (32 - kPlaceBits);
    }

    std::bitset<std::size_t{1} << kPlaceBits> bits_;
};

}  // namespace bowline::dataplane::udp
