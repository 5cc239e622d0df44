#pragma once

#include <algorithm>
#include <optional>
#include <span>

#include "dataplane/ingest/format.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::dataplane::ingest {

namespace formats {

using protocol::wire::load_be16;
using protocol::wire::load_be32;
using protocol::wire::load_le16;
using protocol::wire::load_le32;
using protocol::wire::load_le64;
using protocol::wire::load_u8;

/// Odd, so that multiplying by it loses no bit of a session that is wider than 8 bytes.
inline constexpr std::uint64_t kSessionFactor = 0x9E37'79B9'7F4A'7C15;

/// Nasdaq, MoldUDP64 1.00: a session of 10 bytes, the first message's number and a count, all big-endian. Each message
/// follows its length. The count 0 is a heartbeat, and 0xFFFF ends the session; both state the next number.
inline std::optional<Header> read_moldudp64(std::span<const std::byte> datagram) {
    constexpr std::size_t kBytes = 20;
    constexpr std::uint16_t kEndOfSession = 0xFFFF;
    if (datagram.size() < kBytes) {
        return std::nullopt;
    }
    const std::byte* const at = datagram.data();
    const std::uint16_t count = load_be16(at + 18);
    const Header header{.session = load_le64(at) * kSessionFactor + load_le16(at + 8),
                        .number = __builtin_bswap64(load_le64(at + 10)),
                        .count = count == kEndOfSession ? 0U : count};
    std::size_t end = kBytes;
    for (std::uint32_t left = header.count; left != 0; --left) {
        if (end + 2 > datagram.size()) {
            return std::nullopt;
        }
        end += std::size_t{2} + load_be16(at + end);
    }
    return end <= datagram.size() ? std::optional(header) : std::nullopt;
}

/// IEX-TP version 1, little-endian: channel and session at 4, the payload's length at 12, the count at 14, and the
/// first message's number at 24. A heartbeat has no message, and states the next number.
inline std::optional<Header> read_iex_tp(std::span<const std::byte> datagram) {
    constexpr std::size_t kBytes = 40;
    const std::byte* const at = datagram.data();
    if (datagram.size() < kBytes || load_u8(at) != 1 || load_le16(at + 12) > datagram.size() - kBytes ||
        load_le16(at + 14) > load_le16(at + 12) / 2) {
        return std::nullopt;
    }
    return Header{.session = load_le64(at + 4), .number = load_le64(at + 24), .count = load_le16(at + 14)};
}

/// OPRA's binary output, big-endian: the block's size at 1, `V` for a retransmission at 4, the session at 5, and the
/// block's number at 6. A control message (category `H`) is alone in its block. Line Integrity (`N`) repeats the number
/// of the last block, and `K` resets the numbers.
inline std::optional<Header> read_opra(std::span<const std::byte> datagram) {
    constexpr std::size_t kBytes = 21;
    const std::byte* const at = datagram.data();
    if (datagram.size() < kBytes || load_be16(at + 1) > datagram.size()) {
        return std::nullopt;
    }
    const int control = datagram.size() > kBytes + 2 && load_u8(at + kBytes + 1) == 'H' ? load_u8(at + kBytes + 2) : 0;
    const bool is_heartbeat = control == 'N';
    return Header{.session = load_u8(at + 5),
                  .number = std::uint64_t{load_be32(at + 6)} + (is_heartbeat ? 1 : 0),
                  .count = is_heartbeat ? 0U : 1U,
                  .is_retransmission = load_u8(at + 4) == 'V',
                  .is_reset = control == 'K'};
}

/// For the formats that number their packets with 4 little-endian bytes, heartbeats included.
inline std::optional<Header> read_packet_number(std::span<const std::byte> datagram, std::size_t at,
                                                std::size_t least) {
    return datagram.size() >= least ? std::optional(Header{.number = load_le32(&datagram[at])}) : std::nullopt;
}

inline std::uint64_t read_field(const Field& field, std::span<const std::byte> datagram, std::uint64_t factor = 256) {
    std::uint64_t value = 0;
    for (std::size_t i = 0; i < field.width; ++i) {
        value = value * factor + load_u8(&datagram[field.offset + (field.is_big_endian ? i : field.width - 1 - i)]);
    }
    return value;
}

inline std::optional<Header> read_custom(const Format& format, std::span<const std::byte> datagram) {
    const auto end_of = [](const Field& field) { return std::size_t{field.offset} + field.width; };
    if (datagram.size() < std::max({end_of(format.number), end_of(format.count), end_of(format.session)})) {
        return std::nullopt;
    }
    const std::uint64_t count = format.count.width != 0 ? read_field(format.count, datagram) : 1;
    if (count > datagram.size()) {
        return std::nullopt;
    }
    return Header{.session = read_field(format.session, datagram, kSessionFactor),
                  .number = read_field(format.number, datagram),
                  .count = static_cast<std::uint32_t>(count)};
}

inline std::optional<Header> read_any_header(const Format& format, std::span<const std::byte> datagram) {
    switch (format.kind) {
        case Format::Kind::none:
            return Header();
        case Format::Kind::custom:
            return read_custom(format, datagram);
        case Format::Kind::moldudp64:
            return read_moldudp64(datagram);
        case Format::Kind::mdp3:  // CME MDP 3.0: MsgSeqNum, then SendingTime
            return read_packet_number(datagram, 0, 12);
        case Format::Kind::eobi:  // T7 EOBI: ApplSeqNum in the PacketHeader
            return read_packet_number(datagram, 8, 32);
        case Format::Kind::opra:
            return read_opra(datagram);
        case Format::Kind::iex_tp:
            return read_iex_tp(datagram);
    }
    return std::nullopt;
}

}  // namespace formats

/// Nothing if the datagram is too short, or contradicts its own lengths. Safe on any bytes.
[[nodiscard]] inline std::optional<Header> read_header(const Format& format, std::span<const std::byte> datagram) {
    std::optional<Header> header = formats::read_any_header(format, datagram);
    if (header && header->number > kNumberMax) [[unlikely]] {
        header.reset();
    }
    return header;
}

}  // namespace bowline::dataplane::ingest
