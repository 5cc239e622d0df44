#pragma once

#include <cstddef>
#include <cstdint>

#include "protocol/wire/bytes.hpp"
#include "protocol/wire/checksum.hpp"
#include "protocol/wire/ethernet.hpp"

namespace bowline::tools {

/// Writes the UDP checksum of the datagram in `frame`, of which `parsed` is a view.
inline void fill_udp_checksum(std::byte* frame, const protocol::wire::ParsedFrame& parsed) {
    namespace wire = protocol::wire;
    std::byte* const checksum = frame + (parsed.payload.data() - frame) - 2;
    wire::store_le16(checksum, 0);
    const std::uint64_t pseudo = wire::pseudo_header_sum(parsed.ip.data(), parsed.datagram.size());
    const auto sum = static_cast<std::uint16_t>(~wire::checksum_fold(wire::checksum_add(pseudo, parsed.datagram)));
    wire::store_le16(checksum, sum == 0 ? std::uint16_t{0xFFFF} : sum);  // 0 means none (RFC 768)
}

}  // namespace bowline::tools
