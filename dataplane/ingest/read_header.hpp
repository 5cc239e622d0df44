#pragma once

#include <algorithm>
#include <bit>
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
inline constexpr Header kUnsequenced{.count = 0, .is_unsequenced = true};

/// Whether `count` messages follow the offset `end`, each after a length of 2 big-endian bytes.
inline bool messages_fit(std::span<const std::byte> datagram, std::size_t end, std::uint32_t count) {
    for (; count != 0; --count) {
        if (end + 2 > datagram.size()) {
            return false;
        }
        end += std::size_t{2} + load_be16(datagram.data() + end);
    }
    return end <= datagram.size();
}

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
                        .number = std::byteswap(load_le64(at + 10)),
                        .count = count == kEndOfSession ? 0U : count};
    return messages_fit(datagram, kBytes, header.count) ? std::optional(header) : std::nullopt;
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

/// OPRA's binary output, big-endian: the version, the block's size at 1, `V` for a retransmission at 4, the number at 6
/// and the count at 10. Before version 6, a block used up one number. A control message (category `H`) is alone in its
/// block. Line Integrity (`N`) repeats the last number, `K` resets the numbers, and Start of Day (`C`) has the number
/// 0.
inline std::optional<Header> read_opra(std::span<const std::byte> datagram) {
    constexpr std::size_t kBytes = 21;
    const std::byte* const at = datagram.data();
    if (datagram.size() < kBytes || load_be16(at + 1) > datagram.size()) {
        return std::nullopt;
    }
    const int control = datagram.size() > kBytes + 2 && load_u8(at + kBytes + 1) == 'H' ? load_u8(at + kBytes + 2) : 0;
    const std::uint64_t number = load_be32(at + 6);
    const std::uint32_t count = load_u8(at) < 6 ? 1U : load_u8(at + 10);
    if (count > datagram.size()) {
        return std::nullopt;
    }
    return Header{.number = control == 'N' ? number + 1 : number,
                  .count = control == 'N' ? 0U : count,
                  .is_retransmission = load_u8(at + 4) == 'V',
                  .is_reset = control == 'K' || (control == 'C' && number == 0)};
}

/// CME MDP 3.0, little-endian: MsgSeqNum, which counts packets, heartbeats included. SendingTime follows.
inline std::optional<Header> read_mdp3(std::span<const std::byte> datagram) {
    return datagram.size() >= 12 ? std::optional(Header{.number = load_le32(datagram.data())}) : std::nullopt;
}

/// T7 EOBI, little-endian: ApplSeqNum at 8 counts packets, heartbeats included. A new sender sets ApplSeqResetIndicator
/// at 18 in several packets, but its numbers begin only once.
inline std::optional<Header> read_eobi(std::span<const std::byte> datagram) {
    if (datagram.size() < 32) {
        return std::nullopt;
    }
    const std::uint32_t number = load_le32(&datagram[8]);
    return Header{.number = number, .is_reset = number == 1 && load_u8(&datagram[18]) == 1};
}

/// Cboe's Sequenced Unit Header, little-endian: the length, the count at 2, the unit at 3, and the first message's
/// number at 4. Each unit has its own numbers. A heartbeat states the next number, or 0.
inline std::optional<Header> read_pitch(std::span<const std::byte> datagram) {
    constexpr std::size_t kBytes = 8;
    const std::byte* const at = datagram.data();
    if (datagram.size() < kBytes || load_le16(at) > datagram.size() ||
        load_le16(at) < kBytes + std::size_t{2} * load_u8(at + 2)) {
        return std::nullopt;
    }
    const std::uint32_t number = load_le32(at + 4);
    return number == 0 ? kUnsequenced : Header{.session = load_u8(at + 3), .number = number, .count = load_u8(at + 2)};
}

/// NYSE XDP and Pillar, little-endian: the size, DeliveryFlag at 2, the count at 3, and the first message's number
/// at 4. A reset is known by its message's type, because a failover gives it the same flag as the packets after it.
/// A refresh channel has numbers like any other.
inline std::optional<Header> read_xdp(std::span<const std::byte> datagram) {
    constexpr std::size_t kBytes = 16;
    const std::byte* const at = datagram.data();
    if (datagram.size() < kBytes || load_le16(at) > datagram.size() ||
        load_le16(at) < kBytes + std::size_t{4} * load_u8(at + 3)) {
        return std::nullopt;
    }
    const std::uint8_t flag = load_u8(at + 2);
    const std::uint32_t number = load_le32(at + 4);
    if (number == 0 || flag == 21) {  // Message Unavailable has the number of what was requested
        return kUnsequenced;
    }
    return Header{.number = number,
                  .count = load_u8(at + 3),
                  .is_retransmission = flag == 13 || flag == 15,
                  .is_reset = load_u8(at + 3) != 0 && load_le16(at + kBytes + 2) == 1};
}

/// MIAX MACH, little-endian. A datagram has one or more packets: a number, the length at 8, the type at 10 and the
/// session at 11. Only data uses up a number, and the other types repeat the last one. The session 0 is none.
inline std::optional<Header> read_miax(std::span<const std::byte> datagram) {
    constexpr std::size_t kBytes = 12;
    constexpr std::uint8_t kData = 3;
    Header header{.count = 0};
    do {
        const std::byte* const at = datagram.data();
        if (datagram.size() < kBytes || load_le16(at + 8) < kBytes || load_le16(at + 8) > datagram.size() ||
            load_le64(at) > kNumberMax) {
            return std::nullopt;
        }
        const bool is_data = load_u8(at + 10) == kData;
        if (header.count == 0) {
            header.session = load_u8(at + 11);
            header.number = load_le64(at) + (is_data ? 0 : 1);
        } else if (is_data && (load_le64(at) != header.end() || load_u8(at + 11) != header.session)) {
            return std::nullopt;
        }
        header.count += is_data ? 1 : 0;
        datagram = datagram.subspan(load_le16(at + 8));
    } while (!datagram.empty());
    return header.session == 0 ? kUnsequenced : header;
}

/// MEMX-UDP 1.1, big-endian: the type, the header's length at 1, the session at 2 and a number at 10. Data goes on with
/// a count and the messages. A heartbeat and the end of a session have neither, and repeat the last number.
inline std::optional<Header> read_memx(std::span<const std::byte> datagram) {
    constexpr std::size_t kBytes = 18;
    constexpr std::uint8_t kData = 2;
    const std::byte* const at = datagram.data();
    if (datagram.size() < kBytes || load_u8(at) > kData || load_u8(at + 1) < kBytes) {
        return std::nullopt;
    }
    const std::uint64_t number = std::byteswap(load_le64(at + 10));
    if (load_u8(at) != kData) {
        return Header{.session = load_le64(at + 2), .number = std::min(number, kNumberMax) + 1, .count = 0};
    }
    const std::size_t count_at = load_u8(at + 1);
    if (count_at + 2 > datagram.size() || !messages_fit(datagram, count_at + 2, load_be16(at + count_at))) {
        return std::nullopt;
    }
    return Header{.session = load_le64(at + 2), .number = number, .count = load_be16(at + count_at)};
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
    const std::uint64_t number = read_field(format.number, datagram);
    if (number == 0 && (count == 0 || format.number.is_from_one)) {
        return kUnsequenced;
    }
    return Header{.session = read_field(format.session, datagram, kSessionFactor),
                  .number = number,
                  .count = static_cast<std::uint32_t>(count)};
}

inline std::optional<Header> read_any_header(const Format& format, std::span<const std::byte> datagram) {
    if (format.kind == Format::Kind::moldudp64) [[likely]] {  // the compiler then gives it the registers
        return read_moldudp64(datagram);
    }
    switch (format.kind) {
        case Format::Kind::none:
            return Header();
        case Format::Kind::custom:
            return read_custom(format, datagram);
        case Format::Kind::moldudp64:
            break;
        case Format::Kind::mdp3:
            return read_mdp3(datagram);
        case Format::Kind::eobi:
            return read_eobi(datagram);
        case Format::Kind::pitch:
            return read_pitch(datagram);
        case Format::Kind::xdp:
            return read_xdp(datagram);
        case Format::Kind::miax:
            return read_miax(datagram);
        case Format::Kind::memx:
            return read_memx(datagram);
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
