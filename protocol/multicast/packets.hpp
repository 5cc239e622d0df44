#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "protocol/topics/frames.hpp"
#include "protocol/wire/bytes.hpp"
#include "protocol/wire/header.hpp"

/// The packets of a topic's *channel*, which goes to all its subscribers at once. They give the fields of the usual
/// header meanings of their own: docs/PROTOCOL.md, section 14. Pure; any thread.
namespace bowline::protocol::multicast {

/// A channel numbers its packets from 1. Signed, so that no number from the wire expands to one that wraps.
using PacketNumber = std::int64_t;
inline constexpr PacketNumber kPacketNumberLimit = PacketNumber{1} << 62U;

/// The least packets that a publisher keeps for repairs, and that a subscriber has buffers for.
inline constexpr PacketNumber kHistory = 2048;
/// The most that a publisher keeps.
inline constexpr PacketNumber kHistoryMax = 262'144;
/// How far a channel may run ahead of an ack on a short path. Releases up to 0.6.0 allow no more on any path.
inline constexpr PacketNumber kWindow = 256;
inline constexpr std::size_t kLines = 2;

/// What a report says about its sender.
enum class Reception : std::uint32_t {
    hears = 0,       ///< the subscriber gets the topic by unicast, and also receives the multicast group
    on_channel = 1,  ///< the subscriber gets the topic by multicast
    deaf = 2,        ///< the subscriber expects multicast, but receives only repairs
    doubtful = 3,    ///< like `on_channel`, but a probe has announced packets, and none has followed from the group
};

/// A publisher gives its repairs and probes rising even numbers, which wrap. A report echoes the latest that has come.
using RepairSerial = std::uint32_t;
inline constexpr RepairSerial kNoSerials = 0;    ///< in a first transmission, and from releases up to 0.6.0
inline constexpr RepairSerial kNoSerialYet = 1;  ///< an echo before the first repair or probe

[[nodiscard]] constexpr bool has_reached(RepairSerial echo, RepairSerial serial) {
    return echo != kNoSerials && echo != kNoSerialYet && static_cast<std::int32_t>(echo - serial) >= 0;
}

/// Missing packets, in a report.
struct Range {
    std::uint32_t first = 0;
    std::uint32_t count = 0;
};
inline constexpr std::size_t kRangeBytes = 8;
inline constexpr std::size_t kRangesMax = 16;
static_assert(wire::detail::kControlContent[static_cast<std::size_t>(wire::Type::cast_report)].max ==
              kRangesMax * kRangeBytes);

inline void encode_range(Range range, std::byte* out) {
    wire::store_le32(out, range.first);
    wire::store_le32(out + 4, range.count);
}
[[nodiscard]] inline Range load_range(const std::byte* from) {
    return {wire::load_le32(from), wire::load_le32(from + 4)};
}

[[nodiscard]] constexpr std::uint32_t on_wire(PacketNumber packet) { return static_cast<std::uint32_t>(packet); }
/// The number with those low 32 bits that is nearest to `near`.
[[nodiscard]] constexpr PacketNumber expand(std::uint32_t low, PacketNumber near) {
    return near + static_cast<std::int32_t>(low - on_wire(near));
}

/// `source` names the publisher's process among all that may share a group.
[[nodiscard]] constexpr wire::Header make_header(wire::Type type, std::uint64_t source, topics::TopicId topic,
                                                 PacketNumber packet) {
    return {.type = type,
            .conn_id = static_cast<std::uint32_t>(source),
            .seqno = on_wire(packet),
            .ack_conn_id = static_cast<std::uint32_t>(source >> 32U),
            .window = topic};
}
[[nodiscard]] constexpr std::uint64_t source_of(const wire::Header& header) {
    return std::uint64_t{header.ack_conn_id} << 32U | header.conn_id;
}
/// The result may be out of range.
[[nodiscard]] constexpr topics::TopicId topic_of(const wire::Header& header) { return header.window; }

}  // namespace bowline::protocol::multicast
