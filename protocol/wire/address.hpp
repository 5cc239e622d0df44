#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/wire/bytes.hpp"

namespace bowline::protocol::wire {

/// An Ethernet address.
struct MacAddress {
    std::array<std::uint8_t, 6> bytes{};

    /// Parses "02:00:00:aa:bb:0c": six pairs of hex digits, separated all by colons or all by dashes. Returns nullopt
    /// otherwise.
    [[nodiscard]] static std::optional<MacAddress> parse(std::string_view text);
    [[nodiscard]] static constexpr MacAddress broadcast() { return {{0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF}}; }
    /// Reads 6 bytes at `from`.
    [[nodiscard]] static MacAddress load(const std::byte* from) {
        MacAddress address;
        std::memcpy(address.bytes.data(), from, address.bytes.size());
        return address;
    }
    void store(std::byte* to) const { std::memcpy(to, bytes.data(), bytes.size()); }

    /// Lower case, with colons.
    [[nodiscard]] std::string to_string() const;
    [[nodiscard]] constexpr bool is_multicast() const { return (bytes[0] & 1U) != 0; }  ///< includes broadcast
    [[nodiscard]] constexpr bool is_zero() const { return *this == MacAddress{}; }

    constexpr auto operator<=>(const MacAddress&) const = default;
};

/// An IPv4 address as an integer; the most significant byte is the first octet.
struct Ipv4Address {
    std::uint32_t value = 0;

    /// Parses "10.0.0.1": four decimal numbers without leading zeros. Returns nullopt otherwise.
    [[nodiscard]] static std::optional<Ipv4Address> parse(std::string_view text);
    [[nodiscard]] std::string to_string() const;
    [[nodiscard]] constexpr bool is_multicast() const { return value >> 28U == 0xE; }

    constexpr auto operator<=>(const Ipv4Address&) const = default;
};

/// An address of either family; 0.0.0.0 by default. IPv4 is held as ::ffff:A.B.C.D (RFC 4291 §2.5.5.2), so that range
/// is refused wherever IPv6 is read.
class IpAddress {
public:
    using Words = std::array<std::uint32_t, 4>;  ///< most significant first, each in host order

    constexpr IpAddress() = default;
    // NOLINTNEXTLINE(google-explicit-constructor): every IPv4 address is an IP address
    constexpr IpAddress(Ipv4Address address) : words_{0, 0, 0xFFFF, address.value} {}
    [[nodiscard]] static constexpr IpAddress from_words(const Words& words) {
        IpAddress address;
        address.words_ = words;
        return address;
    }
    /// Parses "10.0.0.1" or "fd00::1", without brackets or a zone. Returns nullopt otherwise.
    [[nodiscard]] static std::optional<IpAddress> parse(std::string_view text);
    /// Reads 16 bytes at `from`.
    [[nodiscard]] static IpAddress load_v6(const std::byte* from) {
        return from_words({load_be32(from), load_be32(from + 4), load_be32(from + 8), load_be32(from + 12)});
    }
    /// Writes 4 or 16 bytes.
    void store(std::byte* to) const;
    /// IPv6 in the canonical form of RFC 5952.
    [[nodiscard]] std::string to_string() const;

    [[nodiscard]] constexpr const Words& words() const { return words_; }
    [[nodiscard]] constexpr bool is_v6() const { return words_[0] != 0 || words_[1] != 0 || words_[2] != 0xFFFF; }
    [[nodiscard]] constexpr Ipv4Address v4() const { return {words_[3]}; }  ///< unless is_v6()
    [[nodiscard]] constexpr const char* family() const { return is_v6() ? "IPv6" : "IPv4"; }
    [[nodiscard]] constexpr unsigned bits() const { return is_v6() ? 128 : 32; }
    /// 0.0.0.0 or ::, whichever is of this family.
    [[nodiscard]] constexpr IpAddress unspecified() const { return is_v6() ? from_words({}) : IpAddress(); }
    [[nodiscard]] constexpr bool is_unspecified() const { return *this == unspecified(); }
    [[nodiscard]] constexpr bool is_multicast() const {
        return is_v6() ? words_[0] >> 24U == 0xFF : v4().is_multicast();
    }
    [[nodiscard]] constexpr bool is_loopback() const {
        return is_v6() ? words_ == Words{0, 0, 0, 1} : v4().value >> 24U == 127;
    }
    [[nodiscard]] constexpr bool is_link_local() const { return (words_[0] & 0xFFC0'0000U) == 0xFE80'0000U; }  ///< IPv6
    /// True if both are of one family and agree in their first `prefix_bits`.
    [[nodiscard]] bool shares_prefix(IpAddress other, unsigned prefix_bits) const;

    constexpr auto operator<=>(const IpAddress&) const = default;
    /// The default would call memcmp().
    constexpr bool operator==(const IpAddress& other) const {
        return words_[3] == other.words_[3] && words_[2] == other.words_[2] && words_[1] == other.words_[1] &&
               words_[0] == other.words_[0];
    }

private:
    Words words_ = {0, 0, 0xFFFF, 0};
};

/// Where a node receives its datagrams.
struct UdpAddress {
    IpAddress ip;
    std::uint16_t port = 0;

    /// "10.0.0.2:7728" or "[fd00::2]:7728"; only the IP address if the port is `usual_port`.
    [[nodiscard]] std::string to_string(std::uint16_t usual_port) const;

    constexpr auto operator<=>(const UdpAddress&) const = default;
};

}  // namespace bowline::protocol::wire
