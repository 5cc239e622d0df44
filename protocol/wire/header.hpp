#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <new>
#include <span>

#include "protocol/wire/bytes.hpp"
#include "protocol/wire/decoded.hpp"
#include "protocol/wire/frame.hpp"
#include "protocol/wire/sack.hpp"

/// The Bowline header starts every UDP payload: 36 bytes at fixed offsets, little-endian. It is followed by the
/// extensions its flags announce (FIRST, SACK, HANDLED) and the content (a control body or frames). Pure; any thread.
/// Encoders need the buffer space they state.
namespace bowline::protocol::wire {

enum class Type : std::uint8_t {
    hello = 1,
    hello_ack = 2,
    hello_done = 3,
    data = 4,
    ack = 5,
    need_first = 6,
    close = 7,
    probe = 8,
    heartbeat = 9,
    reset = 10,
    // The stream of topics. These go only to a peer that has announced kFeatureTopics.
    topic_data = 11,
    topic_ack = 12,
    topic_probe = 13,
    // Topics by multicast: protocol/multicast/packets.hpp. The last two go only to a peer that has agreed to that.
    cast_data = 14,
    cast_repair = 15,
    cast_report = 16,
};

/// The name of a type, such as "hello_ack", or "unknown"; static storage.
[[nodiscard]] const char* name_of(Type type);

inline constexpr std::uint8_t kFlagAck = 0x01;       ///< ack_conn_id, cum_ack and window are valid
inline constexpr std::uint8_t kFlagFirst = 0x02;     ///< the FIRST extension follows
inline constexpr std::uint8_t kFlagSack = 0x04;      ///< the SACK extension follows; type ACK only, with kFlagAck
inline constexpr std::uint8_t kFlagEcho = 0x08;      ///< echo is valid
inline constexpr std::uint8_t kFlagDrained = 0x10;   ///< the sender has nothing unacknowledged: snd_una == seqno
inline constexpr std::uint8_t kFlagBoundary = 0x20;  ///< the first frame of this DATA packet begins a message
/// The same bit in a PROBE or HEARTBEAT, to a peer that has announced kFeatureDeaf: the sender does not hear it (R51).
inline constexpr std::uint8_t kFlagDeaf = kFlagBoundary;
// These two go only to a peer that has announced kFeatureHandled.
inline constexpr std::uint8_t kFlagUnhandled = 0x40;  ///< with kFlagAck: the application lags behind cum_ack
inline constexpr std::uint8_t kFlagHandled = 0x80;    ///< the HANDLED extension follows

inline constexpr std::uint8_t kMagicVersion = 0xB1;  ///< high nibble: magic; low nibble: version
inline constexpr std::size_t kHeaderBytes = 36;
inline constexpr std::size_t kFirstExtensionBytes = 16;
inline constexpr std::size_t kHandledExtensionBytes = 8;

/// Unit of the ack_delay field: 1,024 ns, so one byte covers up to 261 us.
inline constexpr unsigned kAckDelayShift = 10;

/// Field offsets. docs/PROTOCOL.md is normative.
namespace offset {
inline constexpr std::size_t kMagicVersion = 0;
inline constexpr std::size_t kType = 1;
inline constexpr std::size_t kSlot = 2;
inline constexpr std::size_t kTag = 4;
inline constexpr std::size_t kConnId = 8;
inline constexpr std::size_t kSeqno = 12;
inline constexpr std::size_t kAckConnId = 16;
inline constexpr std::size_t kCumAck = 20;
inline constexpr std::size_t kTimestamp = 24;
inline constexpr std::size_t kEcho = 28;
inline constexpr std::size_t kWindow = 32;
inline constexpr std::size_t kFlags = 34;
inline constexpr std::size_t kAckDelay = 35;
}  // namespace offset

/// The header fields in host byte order. Magic and version are omitted: encode() writes them and decode() checks them.
struct Header {
    Type type = Type::data;
    std::uint8_t flags = 0;
    std::uint16_t slot = 0;         ///< receiver's slot for this peer
    std::uint32_t tag = 0;          ///< receiver's tag for this peer
    std::uint32_t conn_id = 0;      ///< the sender's outgoing connection
    std::uint32_t seqno = 0;        ///< DATA: this packet's number; else the sender's snd_nxt; low 32 bits
    std::uint32_t ack_conn_id = 0;  ///< the reverse connection, which cum_ack refers to
    std::uint32_t cum_ack = 0;      ///< low 32 bits; all earlier packets are in the sender's receive ring
    std::uint32_t timestamp = 0;    ///< wire_timestamp() of the sender's clock
    std::uint32_t echo = 0;         ///< timestamp of the latest packet the sender received from us
    std::uint16_t window = 0;       ///< receive window: packets allowed from cum_ack on
    std::uint8_t ack_delay = 0;     ///< ACK with kFlagEcho: time since the echoed packet arrived >> kAckDelayShift

    [[nodiscard]] constexpr bool has(std::uint8_t flag) const { return (flags & flag) != 0; }
    bool operator==(const Header&) const = default;
};

/// Encodes a non-negative `ns` as an ack_delay, rounding down and saturating.
[[nodiscard]] constexpr std::uint8_t encode_ack_delay(std::int64_t ns) {
    const std::int64_t units = ns >> kAckDelayShift;
    return units < UINT8_MAX ? static_cast<std::uint8_t>(units) : UINT8_MAX;
}
/// The lower bound, in nanoseconds, of an encoded ack_delay.
[[nodiscard]] constexpr std::int64_t decode_ack_delay(std::uint8_t ack_delay) {
    return std::int64_t{ack_delay} << kAckDelayShift;
}

/// The FIRST extension: where the connection opens (rule R3).
struct First {
    std::uint64_t first_seqno = 0;    ///< first seqno of the connection header.conn_id
    std::uint64_t first_message = 0;  ///< message number of that packet's first frame
    bool operator==(const First&) const = default;
};

/// A validated packet. The views point into the decoded buffer and share its lifetime.
struct Segment {
    Header header;
    First first;                         ///< only with kFlagFirst
    SackView sack;                       ///< empty without kFlagSack
    std::uint64_t handled = 0;           ///< only with kFlagHandled: the last message that the application has had
    std::span<const std::byte> content;  ///< DATA: validated frames; control types: the size-checked body
};

/// Writes kHeaderBytes bytes at `out`.
inline void encode(const Header& header, std::byte* out) {
    store_u8(out + offset::kMagicVersion, kMagicVersion);
    store_u8(out + offset::kType, static_cast<std::uint8_t>(header.type));
    store_le16(out + offset::kSlot, header.slot);
    store_le32(out + offset::kTag, header.tag);
    store_le32(out + offset::kConnId, header.conn_id);
    store_le32(out + offset::kSeqno, header.seqno);
    store_le32(out + offset::kAckConnId, header.ack_conn_id);
    store_le32(out + offset::kCumAck, header.cum_ack);
    store_le32(out + offset::kTimestamp, header.timestamp);
    store_le32(out + offset::kEcho, header.echo);
    store_le16(out + offset::kWindow, header.window);
    store_u8(out + offset::kFlags, header.flags);
    store_u8(out + offset::kAckDelay, header.ack_delay);
}

/// Writes kFirstExtensionBytes bytes at `out`, directly after the header.
inline void encode_first_extension(const First& first, std::byte* out) {
    store_le64(out, first.first_seqno);
    store_le64(out + 8, first.first_message);
}

/// Writes the HANDLED extension at `out`, after any others, and returns its size.
inline std::size_t encode_handled_extension(std::uint64_t handled, std::byte* out) {
    store_le64(out, handled);
    return kHandledExtensionBytes;
}

/// Loads kHeaderBytes bytes at `from` without checks. The packet must be validated or locally built.
[[nodiscard]] inline Header load_header(const std::byte* from) {
    Header header;
    header.type = static_cast<Type>(load_u8(from + offset::kType));
    header.slot = load_le16(from + offset::kSlot);
    header.tag = load_le32(from + offset::kTag);
    header.conn_id = load_le32(from + offset::kConnId);
    header.seqno = load_le32(from + offset::kSeqno);
    header.ack_conn_id = load_le32(from + offset::kAckConnId);
    header.cum_ack = load_le32(from + offset::kCumAck);
    header.timestamp = load_le32(from + offset::kTimestamp);
    header.echo = load_le32(from + offset::kEcho);
    header.window = load_le16(from + offset::kWindow);
    header.flags = load_u8(from + offset::kFlags);
    header.ack_delay = load_u8(from + offset::kAckDelay);
    return header;
}

namespace detail {

inline constexpr std::size_t kTypes = 17;  // 0 is not a valid type

/// The flags that each type may carry.
inline constexpr std::array<std::uint8_t, kTypes> kFlagsAllowed = [] {
    std::array<std::uint8_t, kTypes> allowed{};
    // Until the handshake completes there is no connection to acknowledge or announce.
    allowed[static_cast<std::size_t>(Type::hello)] = kFlagEcho;
    allowed[static_cast<std::size_t>(Type::hello_ack)] = kFlagEcho;
    allowed[static_cast<std::size_t>(Type::reset)] = kFlagEcho;
    constexpr std::uint8_t state = kFlagAck | kFlagEcho | kFlagDrained | kFlagUnhandled;
    allowed[static_cast<std::size_t>(Type::hello_done)] = state;
    allowed[static_cast<std::size_t>(Type::need_first)] = state;
    allowed[static_cast<std::size_t>(Type::close)] = state | kFlagHandled;
    allowed[static_cast<std::size_t>(Type::probe)] = state | kFlagFirst | kFlagDeaf;
    allowed[static_cast<std::size_t>(Type::heartbeat)] = state | kFlagFirst | kFlagHandled | kFlagDeaf;
    allowed[static_cast<std::size_t>(Type::ack)] = state | kFlagFirst | kFlagSack | kFlagHandled;
    // A DATA packet is itself unacknowledged, so it cannot carry DRAINED.
    allowed[static_cast<std::size_t>(Type::data)] = kFlagAck | kFlagEcho | kFlagFirst | kFlagBoundary | kFlagUnhandled;
    allowed[static_cast<std::size_t>(Type::topic_data)] = kFlagAck | kFlagEcho;
    allowed[static_cast<std::size_t>(Type::topic_ack)] = kFlagAck | kFlagEcho | kFlagSack;
    allowed[static_cast<std::size_t>(Type::topic_probe)] = kFlagAck | kFlagEcho;
    return allowed;
}();

struct ContentBytes {
    std::uint16_t min;
    std::uint16_t max;
};

/// Control body sizes; control_body.hpp checks them against its own. DATA has frames instead.
inline constexpr std::array<ContentBytes, kTypes> kControlContent = [] {
    std::array<ContentBytes, kTypes> bytes{};
    bytes[static_cast<std::size_t>(Type::hello)] = {98 + 2, 98 + 2 * 63};
    bytes[static_cast<std::size_t>(Type::hello_ack)] = {98 + 2, 98 + 2 * 63};
    bytes[static_cast<std::size_t>(Type::hello_done)] = {16, 16};
    bytes[static_cast<std::size_t>(Type::need_first)] = {8, 8};
    bytes[static_cast<std::size_t>(Type::close)] = {20, 20};
    bytes[static_cast<std::size_t>(Type::topic_data)] = {24, UINT16_MAX};  // protocol/topics/frames.hpp
    bytes[static_cast<std::size_t>(Type::cast_data)] = {0, UINT16_MAX};
    bytes[static_cast<std::size_t>(Type::cast_repair)] = {0, UINT16_MAX};
    bytes[static_cast<std::size_t>(Type::cast_report)] = {0, 128};
    return bytes;
}();

/// Validates the fixed header. The caller has checked the length.
[[nodiscard]] inline DecodeError check_header(const std::byte* bytes) {
    const std::uint32_t magic_version = load_u8(bytes + offset::kMagicVersion);
    if (magic_version != kMagicVersion) [[unlikely]] {
        return (magic_version ^ kMagicVersion) < 0x10 ? DecodeError::bad_version : DecodeError::bad_magic;
    }
    const std::size_t type = load_u8(bytes + offset::kType);
    if (type - 1 >= kTypes - 1) [[unlikely]]
        return DecodeError::bad_type;
    const std::uint32_t flags = load_u8(bytes + offset::kFlags);
    if ((flags & ~std::uint32_t{kFlagsAllowed[type]}) != 0) [[unlikely]]
        return DecodeError::bad_flags;
    const bool is_ack =
        type == static_cast<std::size_t>(Type::ack) || type == static_cast<std::size_t>(Type::topic_ack);
    const bool may_be_delayed = is_ack && (flags & kFlagEcho) != 0;
    if (load_u8(bytes + offset::kAckDelay) != 0 && !may_be_delayed) [[unlikely]]
        return DecodeError::reserved_set;
    return DecodeError::none;
}

/// Constructs the segment at `out`, or returns an error.
[[nodiscard]] inline DecodeError decode_into(std::span<const std::byte> bytes, std::uint32_t message_max,
                                             Segment* out) {
    if (bytes.size() < kHeaderBytes) [[unlikely]] {
        return DecodeError::too_short;
    }
    if (const DecodeError error = check_header(bytes.data()); error != DecodeError::none) [[unlikely]] {
        return error;
    }
    const auto type = static_cast<Type>(load_u8(bytes.data() + offset::kType));
    const std::uint32_t flags = load_u8(bytes.data() + offset::kFlags);
    const std::byte* at = bytes.data() + kHeaderBytes;
    std::size_t left = bytes.size() - kHeaderBytes;
    First first;
    if ((flags & kFlagFirst) != 0) {
        if (left < kFirstExtensionBytes) return DecodeError::bad_extension;
        first = {load_le64(at), load_le64(at + 8)};
        // A packet cannot precede its connection's first seqno (serial arithmetic, as in Seqno::expand).
        const std::uint32_t seqno = load_le32(bytes.data() + offset::kSeqno);
        const auto distance = static_cast<std::int32_t>(seqno - static_cast<std::uint32_t>(first.first_seqno));
        if (distance < 0) return DecodeError::bad_extension;
        at += kFirstExtensionBytes;
        left -= kFirstExtensionBytes;
    }
    SackView sack;
    if ((flags & kFlagSack) != 0) {
        if ((flags & kFlagAck) == 0) return DecodeError::bad_flags;
        if (left < kSackFixedBytes) return DecodeError::bad_extension;
        const std::size_t words = load_le16(at);
        if (words - 1 >= kSackWordsMax || left < sack_bytes(words)) return DecodeError::bad_extension;
        if (load_le16(at + 2) != 0) return DecodeError::reserved_set;
        sack = SackView(at + kSackFixedBytes, words);
        at += sack_bytes(words);
        left -= sack_bytes(words);
    }
    std::uint64_t handled = 0;
    if ((flags & kFlagHandled) != 0) {
        if (left < kHandledExtensionBytes) return DecodeError::bad_extension;
        handled = load_le64(at);
        at += kHandledExtensionBytes;
        left -= kHandledExtensionBytes;
    }
    const std::span<const std::byte> content(at, left);
    if (type == Type::data) {
        if (const DecodeError error = validate_frames(content, message_max); error != DecodeError::none) return error;
        if (((flags & kFlagBoundary) != 0) != begins_with_boundary(content)) return DecodeError::bad_flags;
    } else {
        const ContentBytes allowed = kControlContent[static_cast<std::size_t>(type)];
        if (left < allowed.min || left > allowed.max) return DecodeError::bad_body;
    }
    ::new (out) Segment{
        .header = load_header(bytes.data()), .first = first, .sack = sack, .handled = handled, .content = content};
    return DecodeError::none;
}

}  // namespace detail

/// Decodes a UDP payload and validates its type, flags, extensions, sizes and frames. Does not check fields that depend
/// on receiver state (tag, slot, numbers), or the values in a control body, which control_body.hpp decodes.
/// `message_max` is the longest message we accept, in bytes. Safe on any input.
[[nodiscard]] inline Decoded<Segment> decode(std::span<const std::byte> bytes, std::uint32_t message_max = UINT32_MAX) {
    return Decoded<Segment>::made_by(
        [=](Segment* segment) { return detail::decode_into(bytes, message_max, segment); });
}

}  // namespace bowline::protocol::wire
