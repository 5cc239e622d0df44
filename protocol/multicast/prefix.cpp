#include "protocol/multicast/prefix.hpp"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <initializer_list>

namespace bowline::protocol::multicast {

namespace {

/// The lowest `bits` of a word, or all.
std::uint32_t low_bits(unsigned bits) { return bits >= 32 ? UINT32_MAX : (1U << bits) - 1; }

}  // namespace

std::optional<Prefix> Prefix::parse(std::string_view text) {
    const std::size_t slash = text.find('/');
    const std::optional<wire::IpAddress> first = wire::IpAddress::parse(text.substr(0, slash));
    if (!first || !first->is_multicast()) {
        return std::nullopt;
    }
    unsigned bits = first->bits();
    if (slash != std::string_view::npos) {
        const char* const end = text.data() + text.size();
        const auto [stop, error] = std::from_chars(text.data() + slash + 1, end, bits);
        if (error != std::errc() || stop != end || bits > first->bits() || bits < (first->is_v6() ? 16U : 4U)) {
            return std::nullopt;
        }
    }
    unsigned free_bits = first->bits() - bits;
    for (std::size_t word = 4; word-- != 0; free_bits -= std::min(free_bits, 32U)) {
        if ((first->words()[word] & low_bits(free_bits)) != 0) {
            return std::nullopt;
        }
    }
    return Prefix{*first, bits};
}

wire::IpAddress Prefix::group_of(std::string_view cluster, std::string_view topic) const {
    std::uint32_t hash = 0x811C'9DC5;  // FNV-1a
    for (const std::string_view part : {cluster, std::string_view(" "), topic}) {
        for (const char letter : part) {
            hash = (hash ^ static_cast<unsigned char>(letter)) * 0x0100'0193U;
        }
    }
    wire::IpAddress::Words words = first.words();
    words[3] |= (hash ^ hash >> 16U) & low_bits(first.bits() - bits);
    return wire::IpAddress::from_words(words);
}

bool Prefix::overlaps(const Prefix& other) const {
    return first.shares_prefix(other.first, std::min(bits, other.bits));
}

}  // namespace bowline::protocol::multicast
