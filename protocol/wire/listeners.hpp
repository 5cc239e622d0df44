#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "protocol/wire/address.hpp"
#include "protocol/wire/ethernet.hpp"

/// How a host tells routers and snooping switches which multicast groups it listens to: IGMP (RFC 1112, RFC 2236,
/// RFC 3376) and MLD (RFC 2710, RFC 3810), which is the same for IPv6. We listen to all sources of a group, or to
/// some that we name. Pure; any thread.
namespace bowline::protocol::wire {

/// The most that encode_listener_report() writes.
inline constexpr std::size_t kListenerFrameMax = 394;

enum class ListenerVersion : std::uint8_t {
    igmp_1,   ///< has no word for leaving
    older,    ///< IGMPv2, MLDv1: a message names one group, and other hosts hear it
    current,  ///< IGMPv3, MLDv2
};

/// A router or snooping switch asks who listens.
struct ListenerQuery {
    IpAddress group;  ///< unspecified: to any group
    ListenerVersion version = ListenerVersion::current;
    std::uint32_t max_delay_ms = 0;
    std::uint8_t robustness = 0;   ///< the querier's; 0: it does not say
    std::uint32_t interval_s = 0;  ///< between its general queries; likewise
};
/// Reads a frame of kind listener_query.
[[nodiscard]] ListenerQuery parse_listener_query(const ParsedFrame& frame);

/// What a host says of one group.
struct ListenerRecord {
    enum class Kind : std::uint8_t { joined, listening, left };

    IpAddress group;
    Kind kind = Kind::joined;
    /// The record is about this source alone, unless it is `left` or of an older version. Unspecified: about all.
    IpAddress source = {};

    bool operator==(const ListenerRecord&) const = default;
};

/// Its records are of one family. There is at least one, and before the current version only one. Neighbours that
/// differ only in their source become one record on the wire. They take the room of one more than they are.
struct ListenerReport {
    static constexpr std::size_t kRecordsMax = 16;

    ListenerVersion version = ListenerVersion::current;
    std::size_t count = 0;
    std::array<ListenerRecord, kRecordsMax> records{};

    [[nodiscard]] static ListenerReport of(ListenerRecord record, ListenerVersion version = ListenerVersion::current) {
        return {.version = version, .count = 1, .records = {record}};
    }
    [[nodiscard]] std::span<const ListenerRecord> said() const { return std::span(records).first(count); }
};

/// Writes a frame at `out` and returns its size. `own_ip` is of the report's family.
std::size_t encode_listener_report(const ListenerReport& report, MacAddress own_mac, IpAddress own_ip,
                                   std::uint16_t vlan, std::byte* out);

/// Reads what parse_frame() has made of any frame. Nullopt unless it is a valid report or leave that fits. A record
/// about certain sources counts as one about all, and is left out if it only blocks some.
[[nodiscard]] std::optional<ListenerReport> read_report(const ParsedFrame& frame);

namespace detail {

/// The part of parse_frame() for ICMPv6 behind a hop-by-hop header.
void classify_mld(ParsedFrame& frame);

}  // namespace detail

}  // namespace bowline::protocol::wire
