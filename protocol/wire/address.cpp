#include "protocol/wire/address.hpp"

#include <bit>
#include <charconv>
#include <cstdio>

#include <arpa/inet.h>

namespace bowline::protocol::wire {

std::optional<MacAddress> MacAddress::parse(std::string_view text) {
    if (text.size() != 17) return std::nullopt;
    const char separator = text[2];
    if (separator != ':' && separator != '-') return std::nullopt;
    MacAddress address;
    for (std::size_t i = 0; i < address.bytes.size(); ++i) {
        const char* const pair = &text[3 * i];
        if (std::from_chars(pair, pair + 2, address.bytes[i], 16).ptr != pair + 2) return std::nullopt;
        if (i != 0 && text[3 * i - 1] != separator) return std::nullopt;
    }
    return address;
}

std::string MacAddress::to_string() const {
    std::array<char, 18> text{};
    std::snprintf(text.data(), text.size(), "%02x:%02x:%02x:%02x:%02x:%02x", unsigned{bytes[0]}, unsigned{bytes[1]},
                  unsigned{bytes[2]}, unsigned{bytes[3]}, unsigned{bytes[4]}, unsigned{bytes[5]});
    return text.data();
}

std::optional<Ipv4Address> Ipv4Address::parse(std::string_view text) {
    if (text.size() >= INET_ADDRSTRLEN || text.contains('\0')) return std::nullopt;
    std::array<std::byte, 4> bytes{};
    // inet_pton() rejects leading zeros, which some parsers (inet_aton) read as octal and others as decimal.
    if (inet_pton(AF_INET, std::string(text).c_str(), bytes.data()) != 1) return std::nullopt;
    return Ipv4Address{load_be32(bytes.data())};
}

std::string Ipv4Address::to_string() const {
    std::array<char, 16> text{};
    std::snprintf(text.data(), text.size(), "%u.%u.%u.%u", value >> 24U, value >> 16U & 0xFFU, value >> 8U & 0xFFU,
                  value & 0xFFU);
    return text.data();
}

std::optional<IpAddress> IpAddress::parse(std::string_view text) {
    if (const std::optional<Ipv4Address> address = Ipv4Address::parse(text)) return IpAddress(*address);
    if (text.size() >= INET6_ADDRSTRLEN || text.contains('\0')) return std::nullopt;
    std::array<std::byte, 16> bytes{};
    if (inet_pton(AF_INET6, std::string(text).c_str(), bytes.data()) != 1) return std::nullopt;
    const IpAddress address = load_v6(bytes.data());
    return address.is_v6() ? std::optional(address) : std::nullopt;
}

void IpAddress::store(std::byte* to) const {
    if (!is_v6()) return store_be32(to, v4().value);
    for (std::size_t i = 0; i < words_.size(); ++i) store_be32(to + 4 * i, words_[i]);
}

std::string IpAddress::to_string() const {
    if (!is_v6()) return v4().to_string();
    std::array<std::byte, 16> bytes{};
    store(bytes.data());
    std::array<char, INET6_ADDRSTRLEN> text{};
    inet_ntop(AF_INET6, bytes.data(), text.data(), INET6_ADDRSTRLEN);
    return text.data();
}

std::string UdpAddress::to_string(std::uint16_t usual_port) const {
    if (port == usual_port) return ip.to_string();
    return (ip.is_v6() ? '[' + ip.to_string() + ']' : ip.to_string()) + ':' + std::to_string(port);
}

bool IpAddress::shares_prefix(IpAddress other, unsigned prefix_bits) const {
    unsigned common = 0;
    for (std::size_t i = 0; i < words_.size() && common == 32 * i; ++i) {
        common += static_cast<unsigned>(std::countl_zero(words_[i] ^ other.words_[i]));
    }
    return is_v6() == other.is_v6() && common >= 128 - bits() + prefix_bits;
}

}  // namespace bowline::protocol::wire
