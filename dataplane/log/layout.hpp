#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>

#include "protocol/packet.hpp"

/// The bytes of a log: memory that one process writes and others read (§11 of docs/PROTOCOL.md). A change raises the
/// version of the log in the greeting.
///
/// A log is a chain of segments, each with records one behind the other. A record is a word and up to 16 KiB of
/// content. The word is stored last, so a record is there whole or not at all.
namespace bowline::dataplane {

/// Records start on a pair of cache lines, which processors fetch together.
inline constexpr std::uint32_t kRecordAlignment = 128;
inline constexpr std::uint32_t kRecordWordBytes = 8;
inline constexpr std::uint32_t kSegmentBytes = 20U << 10U;
inline constexpr std::uint32_t kSegments = 64;
inline constexpr std::uint32_t kLogBytes = kSegments * kSegmentBytes;
/// Records end here at the latest, which leaves room for the jump to the next segment.
inline constexpr std::uint32_t kSegmentRoom = kSegmentBytes - kRecordAlignment;

/// The bytes of all records that have ever come before one, modulo 2^32.
using LogPosition = std::uint32_t;
/// Close to wrapping, so that every run tests that.
inline constexpr LogPosition kFirstLogPosition = 0U - 64 * kRecordAlignment;

enum class RecordKind : std::uint16_t {
    data = 0xDA7A,  ///< frames of messages, as in a DATA packet
    open = 0x09E4,  ///< a LogOpening
    jump = 0x7A3B,  ///< no content: the length names the segment at whose start the log goes on
};

/// Announces a record. It names its own position, which tells it from what an earlier lap has left in its place.
struct RecordWord {
    static constexpr RecordWord make(LogPosition position, RecordKind kind, std::uint32_t length) {
        return {position | std::uint64_t{static_cast<std::uint16_t>(kind)} << 32U | std::uint64_t{length} << 48U};
    }
    /// Any thread may be storing it.
    [[nodiscard]] static RecordWord load(const std::byte* record) {
        return {__atomic_load_n(static_cast<const std::uint64_t*>(static_cast<const void*>(record)), __ATOMIC_ACQUIRE)};
    }
    void store(std::byte* record) const {
        __atomic_store_n(static_cast<std::uint64_t*>(static_cast<void*>(record)), value, __ATOMIC_RELEASE);
    }

    [[nodiscard]] bool is_at(LogPosition position) const {
        return static_cast<LogPosition>(value) == position && value != 0;
    }
    [[nodiscard]] RecordKind kind() const { return static_cast<RecordKind>(static_cast<std::uint16_t>(value >> 32U)); }
    [[nodiscard]] std::uint32_t length() const { return static_cast<std::uint32_t>(value >> 48U); }

    std::uint64_t value;
};

/// The jump that leads into a log.
inline constexpr RecordWord kLogStart = RecordWord::make(kFirstLogPosition - kRecordAlignment, RecordKind::jump, 0);

/// From the start of a record with this much content to the start of the next.
[[nodiscard]] constexpr std::uint32_t record_bytes(std::uint32_t length) {
    return (kRecordWordBytes + length + kRecordAlignment - 1) & ~(kRecordAlignment - 1);
}

/// Where a window or a ring would keep a packet, it can keep a record. Packets are aligned, so the lowest bit tells the
/// two apart. The rest is the record's address for its writer, and its position for a reader.
[[nodiscard]] inline bool is_record(const protocol::Packet* handle) {
    return (std::bit_cast<std::uintptr_t>(handle) & 1U) != 0;
}
[[nodiscard]] inline protocol::Packet* record_handle(std::uintptr_t address_or_position) {
    return std::bit_cast<protocol::Packet*>(address_or_position | 1U);
}
[[nodiscard]] inline std::uintptr_t behind_handle(const protocol::Packet* handle) {
    return std::bit_cast<std::uintptr_t>(handle) - 1;
}

}  // namespace bowline::dataplane
