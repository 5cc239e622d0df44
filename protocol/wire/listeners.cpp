#include "protocol/wire/listeners.hpp"

#include <algorithm>
#include <cstring>

#include "protocol/check.hpp"
#include "protocol/wire/bytes.hpp"
#include "protocol/wire/checksum.hpp"
#include "protocol/wire/group.hpp"
#include "protocol/wire/ipv6.hpp"

namespace bowline::protocol::wire {

namespace {

/// In what IGMP and MLD differ.
struct ListenerDialect {
    std::uint8_t query = 0;
    std::uint8_t older_report = 0;
    std::uint8_t older_leave = 0;
    std::uint8_t report = 0;
    std::size_t group_at = 0;  ///< in a query or an older message
    std::size_t address_bytes = 0;
    IpAddress routers;
    IpAddress current_routers;

    [[nodiscard]] std::size_t older_bytes() const { return group_at + address_bytes; }
    [[nodiscard]] IpAddress address_at(const std::byte* at) const {
        return address_bytes == 4 ? Ipv4Address{load_be32(at)} : IpAddress::load_v6(at);
    }
    /// An IPv4-mapped address in MLD is none.
    [[nodiscard]] bool is_group(IpAddress ip) const { return ip.is_multicast() && ip.is_v6() == routers.is_v6(); }
};

constexpr ListenerDialect kIgmp{0x11, 0x16, 0x17, 0x22, 4, 4, Ipv4Address{0xE000'0002}, Ipv4Address{0xE000'0016}};
constexpr ListenerDialect kMld{130,
                               131,
                               132,
                               143,
                               8,
                               16,
                               IpAddress::from_words({0xFF02'0000, 0, 0, 2}),
                               IpAddress::from_words({0xFF02'0000, 0, 0, 0x16})};
constexpr std::uint8_t kIgmp1Report = 0x12;
constexpr std::size_t kListenerHeaderBytes = 8;  // no message is shorter
constexpr std::size_t kListenerRecordBytes = 4;  // before its group
constexpr std::size_t kQueryTailBytes = 4;       // that the current version has more
constexpr std::size_t kRouterAlertBytes = 8;     // in IPv6, with its header

// The types of a record (RFC 3376 §4.2.12).
constexpr std::uint8_t kModeIsInclude = 1;
constexpr std::uint8_t kModeIsExclude = 2;
constexpr std::uint8_t kChangeToInclude = 3;
constexpr std::uint8_t kChangeToExclude = 4;
constexpr std::uint8_t kAllowSources = 5;

static_assert(kListenerFrameMax == kEthernetBytes + kVlanBytes + kIpv6Bytes + kRouterAlertBytes + kListenerHeaderBytes +
                                       ListenerReport::kRecordsMax * (kListenerRecordBytes + kMld.address_bytes));

const ListenerDialect& dialect_of(IpAddress ip) { return ip.is_v6() ? kMld : kIgmp; }

bool listener_checksum_holds(const ParsedFrame& frame) {
    return (frame.dst_ip.is_v6() ? icmpv6_checksum(frame.ip.data(), frame.payload)
                                 : internet_checksum(frame.payload)) == 0;
}

/// From half their range on, these codes are a mantissa and an exponent of 3 bits (RFC 3376 §4.1.1, RFC 3810 §5.1.3).
std::uint32_t value_of_code(std::uint32_t code, unsigned mantissa_bits) {
    const std::uint32_t one = 1U << mantissa_bits;
    return code < 8 * one ? code : (one | (code & (one - 1))) << ((code >> mantissa_bits & 7U) + 3);
}

/// Queries, and the reports that make ours unnecessary. All else is for routers.
void classify_listener_message(ParsedFrame& frame) {
    const ListenerDialect& dialect = dialect_of(frame.dst_ip);
    const std::size_t bytes = frame.payload.size();
    const std::uint8_t type = load_u8(frame.payload.data());
    const bool is_query =
        type == dialect.query && (bytes == dialect.older_bytes() || bytes >= dialect.older_bytes() + kQueryTailBytes);
    const bool is_report = (type == dialect.older_report || (&dialect == &kIgmp && type == kIgmp1Report)) &&
                           bytes >= dialect.older_bytes();
    if (!is_query && !is_report) return detail::stray(frame, Stray::other_protocol);
    if (!listener_checksum_holds(frame)) return detail::stray(frame, Stray::bad_icmp_checksum);
    frame.kind = is_query ? FrameClass::listener_query : FrameClass::listener_report;
}

/// With a router alert (RFC 2113) and the precedence of internetwork control (RFC 3376 §4).
std::byte* encode_igmp_ip(IpAddress from, IpAddress to, std::size_t message_bytes, std::byte* ip) {
    constexpr std::size_t bytes = kIpv4Bytes + 4;
    store_be16(ip, 0x46C0);
    store_be16(ip + 2, static_cast<std::uint16_t>(bytes + message_bytes));
    store_be16(ip + 6, 0x4000);  // don't fragment
    store_u8(ip + 8, 1);
    store_u8(ip + 9, kIpProtocolIgmp);
    from.store(ip + 12);
    to.store(ip + 16);
    store_be32(ip + kIpv4Bytes, 0x9404'0000);
    store_le16(ip + 10, internet_checksum({ip, bytes}));
    return ip + bytes;
}

/// With a router alert (RFC 2711). Routers drop reports that do not come from a link-local address (RFC 3810 §5.2.13),
/// so one is made of the MAC address (RFC 4291, appendix A).
std::byte* encode_mld_ip(MacAddress mac, IpAddress to, std::size_t message_bytes, std::byte* ip) {
    std::array<std::byte, 6> bytes{};
    mac.store(bytes.data());
    const IpAddress from = IpAddress::from_words({0xFE80'0000, 0, (load_be32(bytes.data()) | 0xFFU) ^ 0x0200'0000U,
                                                  0xFE00'0000U | (load_be32(bytes.data() + 2) & 0x00FF'FFFFU)});
    std::byte* const options = encode_ipv6({.src = from,
                                            .dst = to,
                                            .next_header = kNextHopByHop,
                                            .payload_bytes = kRouterAlertBytes + message_bytes,
                                            .hop_limit = 1},
                                           ip);
    constexpr std::array<std::uint8_t, kRouterAlertBytes> router_alert = {kIpProtocolIcmpv6, 0, 5, 2, 0, 0, 1, 0};
    std::memcpy(options, router_alert.data(), router_alert.size());
    return options + kRouterAlertBytes;
}

bool names_source(const ListenerRecord& record) {
    return !record.source.is_unspecified() && record.kind != ListenerRecord::Kind::left;
}

/// Whether the record only adds a source to the one before it.
bool continues_record(const ListenerReport& report, std::size_t index) {
    if (index == 0) return false;
    const ListenerRecord& before = report.records[index - 1];
    const ListenerRecord& record = report.records[index];
    return names_source(before) && names_source(record) && before.group == record.group && before.kind == record.kind;
}

std::size_t bytes_of_records(const ListenerReport& report, const ListenerDialect& dialect) {
    std::size_t bytes = 0;
    for (std::size_t i = 0; i < report.count; ++i) {
        bytes += continues_record(report, i) ? 0 : kListenerRecordBytes + dialect.address_bytes;
        bytes += names_source(report.records[i]) ? dialect.address_bytes : 0;
    }
    return bytes;
}

/// To listen to all is to exclude no source, and to leave is to include none. Some switches keep only a host's latest
/// record of a group, so that has all sources. `message` is zeroed.
void encode_listener_records(const ListenerReport& report, const ListenerDialect& dialect, std::byte* message) {
    const auto count_one = [](std::byte* field) {
        store_be16(field, static_cast<std::uint16_t>(load_be16(field) + 1));
    };
    store_u8(message, dialect.report);
    std::byte* at = message + kListenerHeaderBytes;
    std::byte* head = at;
    for (std::size_t i = 0; i < report.count; ++i) {
        const ListenerRecord& record = report.records[i];
        const bool joins = record.kind == ListenerRecord::Kind::joined;
        if (!continues_record(report, i)) {
            count_one(message + 6);
            head = at;
            record.group.store(at + kListenerRecordBytes);
            at += kListenerRecordBytes + dialect.address_bytes;
        }
        if (names_source(record)) {
            store_u8(head, joins ? kAllowSources : kModeIsInclude);
            count_one(head + 2);
            record.source.store(at);
            at += dialect.address_bytes;
        } else {
            store_u8(head, joins                                       ? kChangeToExclude
                           : record.kind == ListenerRecord::Kind::left ? kChangeToInclude
                                                                       : kModeIsExclude);
        }
    }
}

std::optional<ListenerReport> read_listener_records(const ListenerDialect& dialect,
                                                    std::span<const std::byte> message) {
    using Kind = ListenerRecord::Kind;
    ListenerReport report;
    std::span<const std::byte> rest = message.subspan(kListenerHeaderBytes);
    for (std::size_t left = load_be16(message.data() + 6); left != 0; --left) {
        if (rest.size() < kListenerRecordBytes || report.count == ListenerReport::kRecordsMax) return std::nullopt;
        const std::uint8_t type = load_u8(rest.data());
        const std::size_t sources = load_be16(rest.data() + 2);
        const std::size_t bytes =
            kListenerRecordBytes + (1 + sources) * dialect.address_bytes + std::size_t{4} * load_u8(rest.data() + 1);
        if (rest.size() < bytes) return std::nullopt;
        const IpAddress group = dialect.address_at(rest.data() + kListenerRecordBytes);
        if (!dialect.is_group(group)) return std::nullopt;
        if (type >= kModeIsInclude && type <= kAllowSources && (type != kAllowSources || sources != 0)) {
            const bool listens = type == kModeIsExclude || type == kChangeToExclude || sources != 0;
            report.records[report.count++] = {group, !listens                 ? Kind::left
                                                     : type <= kModeIsExclude ? Kind::listening
                                                                              : Kind::joined};
        }
        rest = rest.subspan(bytes);
    }
    return report.count != 0 ? std::optional(report) : std::nullopt;
}

}  // namespace

void detail::classify_igmp(ParsedFrame& frame) {
    if (frame.payload.size() < kListenerHeaderBytes) return stray(frame, Stray::truncated);
    // Routers would forward a general query to any other group (RFC 3376 §9.1).
    const bool is_general = load_be32(frame.payload.data() + kIgmp.group_at) == 0;
    if (is_general && frame.dst_ip.is_multicast() && frame.dst_ip != kAllSystems) {
        return stray(frame, Stray::other_protocol);
    }
    classify_listener_message(frame);
}

void detail::classify_mld(ParsedFrame& frame) {
    // Only what comes from the link counts (RFC 3810 §6.2). Receivers ignore the ICMP code (§5.1.1).
    const bool is_from_link = frame.src_ip.is_link_local() && load_u8(frame.ip.data() + kHopLimitAt) == 1;
    if (!is_from_link) return stray(frame, Stray::other_protocol);
    classify_listener_message(frame);
}

ListenerQuery parse_listener_query(const ParsedFrame& frame) {
    const bool is_v6 = frame.dst_ip.is_v6();
    const ListenerDialect& dialect = dialect_of(frame.dst_ip);
    const std::byte* const message = frame.payload.data();
    const std::uint32_t code = is_v6 ? load_be16(message + 4) : load_u8(message + 1);
    const std::uint32_t unit_ms = is_v6 ? 1 : 100;
    const IpAddress group = dialect.address_at(message + dialect.group_at);
    if (frame.payload.size() > dialect.older_bytes()) {
        return {.group = group,
                .version = ListenerVersion::current,
                .max_delay_ms = unit_ms * value_of_code(code, is_v6 ? 12 : 4),
                .robustness = static_cast<std::uint8_t>(load_u8(message + dialect.older_bytes()) & 7U),
                .interval_s = value_of_code(load_u8(message + dialect.older_bytes() + 1), 4)};
    }
    if (!is_v6 && code == 0) {  // always for all groups, within 10 s (RFC 2236 §4)
        return {.group = {}, .version = ListenerVersion::igmp_1, .max_delay_ms = 10'000};
    }
    return {.group = group, .version = ListenerVersion::older, .max_delay_ms = unit_ms * code};
}

std::size_t encode_listener_report(const ListenerReport& report, MacAddress own_mac, IpAddress own_ip,
                                   std::uint16_t vlan, std::byte* out) {
    const bool is_current = report.version == ListenerVersion::current;
    const ListenerRecord& first = report.records.front();
    BOWLINE_CHECK(report.count >= 1 && report.count <= (is_current ? ListenerReport::kRecordsMax : 1));
    const bool is_v6 = first.group.is_v6();
    const bool leaves = first.kind == ListenerRecord::Kind::left;
    const ListenerDialect& dialect = dialect_of(first.group);
    const IpAddress to = is_current ? dialect.current_routers : leaves ? dialect.routers : first.group;
    const std::size_t bytes =
        is_current ? kListenerHeaderBytes + bytes_of_records(report, dialect) : dialect.older_bytes();
    BOWLINE_CHECK(bytes <=
                  kListenerHeaderBytes + ListenerReport::kRecordsMax * (kListenerRecordBytes + kMld.address_bytes));

    std::fill_n(out, kEthernetFrameMin, std::byte{0});
    std::byte* const ip =
        encode_ethernet(multicast_mac(to), own_mac, vlan, is_v6 ? kEtherTypeIpv6 : kEtherTypeIpv4, out);
    std::byte* const message = is_v6 ? encode_mld_ip(own_mac, to, bytes, ip) : encode_igmp_ip(own_ip, to, bytes, ip);
    std::fill_n(message, bytes, std::byte{0});
    if (is_current) {
        encode_listener_records(report, dialect, message);
    } else {
        store_u8(message, leaves                                      ? dialect.older_leave
                          : report.version == ListenerVersion::igmp_1 ? kIgmp1Report
                                                                      : dialect.older_report);
        first.group.store(message + dialect.group_at);
    }
    store_le16(message + 2, is_v6 ? icmpv6_checksum(ip, {message, bytes}) : internet_checksum({message, bytes}));
    return std::max(static_cast<std::size_t>(message - out) + bytes, kEthernetFrameMin);
}

std::optional<ListenerReport> read_report(const ParsedFrame& frame) {
    // Of another protocol, only IGMP and ICMP of either family come with a payload.
    const bool may_be = frame.kind == FrameClass::listener_report || frame.stray == Stray::other_protocol;
    if (!may_be || frame.payload.size() < kListenerHeaderBytes ||
        (!frame.dst_ip.is_v6() && load_u8(frame.ip.data() + 9) != kIpProtocolIgmp) || !listener_checksum_holds(frame)) {
        return std::nullopt;
    }
    const ListenerDialect& dialect = dialect_of(frame.dst_ip);
    const std::uint8_t type = load_u8(frame.payload.data());
    if (type == dialect.report) return read_listener_records(dialect, frame.payload);
    const bool leaves = type == dialect.older_leave;
    if ((!leaves && frame.kind != FrameClass::listener_report) || frame.payload.size() < dialect.older_bytes()) {
        return std::nullopt;
    }
    const IpAddress group = dialect.address_at(frame.payload.data() + dialect.group_at);
    if (!dialect.is_group(group)) return std::nullopt;
    return ListenerReport::of({group, leaves ? ListenerRecord::Kind::left : ListenerRecord::Kind::listening},
                              type == kIgmp1Report ? ListenerVersion::igmp_1 : ListenerVersion::older);
}

}  // namespace bowline::protocol::wire
