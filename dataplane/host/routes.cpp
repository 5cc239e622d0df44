#include "dataplane/host/routes.hpp"

#include <algorithm>
#include <optional>

#include "protocol/wire/ethernet.hpp"
#include "protocol/wire/line_notice.hpp"

namespace bowline::dataplane::host {
namespace {

namespace wire = protocol::wire;

/// Who a frame is from and for. Checking the rest is the receiver's business.
struct Parties {
    enum class Kind : std::uint8_t { udp, icmp, arp };  ///< IGMP counts as ICMP, as MLD is
    Kind kind;
    wire::IpAddress from;
    wire::IpAddress to;
    std::uint16_t from_port = 0;
    std::uint16_t to_port = 0;
};

wire::IpAddress load_v4(const std::byte* at) { return wire::Ipv4Address{wire::load_be32(at)}; }

std::optional<Parties> parties_of(std::span<const std::byte> frame) {
    if (frame.size() < wire::kEthernetBytes + wire::kVlanBytes) {
        return std::nullopt;
    }
    const std::span<const std::byte> packet = frame.subspan(wire::ip_offset(frame.data()));
    const std::byte* const ip = packet.data();
    const std::uint16_t type = wire::load_be16(ip - 2);
    if (type == wire::kEtherTypeArp && packet.size() >= wire::kArpBytes) {
        return Parties{Parties::Kind::arp, load_v4(ip + 14), load_v4(ip + 24)};
    }
    const bool is_v6 = type == wire::kEtherTypeIpv6;
    if ((!is_v6 && type != wire::kEtherTypeIpv4) || packet.size() < wire::ip_udp_bytes(is_v6)) {
        return std::nullopt;
    }
    const wire::IpAddress from = is_v6 ? wire::IpAddress::load_v6(ip + 8) : load_v4(ip + 12);
    const wire::IpAddress to = is_v6 ? wire::IpAddress::load_v6(ip + 24) : load_v4(ip + 16);
    const std::size_t next_at = is_v6 ? wire::kIpv6Bytes : (wire::load_u8(ip) & 0x0FU) * std::size_t{4};
    const std::uint8_t next = wire::load_u8(ip + (is_v6 ? 6 : 9));
    if (next == wire::kIpProtocolUdp && packet.size() >= next_at + wire::kUdpBytes) {
        return Parties{Parties::Kind::udp, from, to, wire::load_be16(ip + next_at), wire::load_be16(ip + next_at + 2)};
    }
    // MLD comes behind a hop-by-hop header.
    const bool is_icmp = is_v6 ? (next == 0 ? wire::load_u8(ip + next_at) : next) == wire::kIpProtocolIcmpv6
                               : next == wire::kIpProtocolIcmp || next == wire::kIpProtocolIgmp;
    return is_icmp ? std::optional(Parties{Parties::Kind::icmp, from, to}) : std::nullopt;
}

std::uint16_t vlan_of_frame(std::span<const std::byte> frame) {
    const bool is_tagged = wire::ip_offset(frame.data()) != wire::kEthernetBytes;
    const auto vlan =
        static_cast<std::uint16_t>(is_tagged ? wire::load_be16(&frame[wire::kEthernetBytes]) & 0x0FFFU : 0U);
    return vlan == 0 ? wire::kNoVlan : vlan;
}

/// Whether an ingest of that link has a line at the port, and no other process would get the answers to its requests.
bool has_line_alone(std::uint32_t link, std::uint16_t port, std::span<const Routes::Route> holders,
                    std::span<const Listeners::Listener> listeners) {
    const auto is_own = [&](const Listeners::Listener& it) { return it.port == port && it.link == link; };
    const auto is_rival = [&](const auto& it) { return it.port == port && it.link != link; };
    return port != 0 && !holders.empty() && std::ranges::any_of(listeners, is_own) &&
           std::ranges::none_of(listeners, is_rival) && std::ranges::none_of(holders, is_rival);
}

}  // namespace

std::span<const Routes::Route> Routes::holders(const wire::IpAddress& ip) const {
    const auto [first, last] = std::equal_range(routes_.begin(), routes_.end(), Route{.ip = ip},
                                                [](const Route& a, const Route& b) { return a.ip < b.ip; });
    return {first, last};
}

void Routes::add(const Route& route) {
    const auto is_rival = [&](const Route& other) { return other.port == route.port && other.lane == route.lane; };
    if (std::ranges::none_of(holders(route.ip), is_rival)) {
        routes_.insert(std::ranges::upper_bound(routes_, route.ip, {}, &Route::ip), route);
    }
}

void Routes::remove(std::uint32_t link) {
    std::erase_if(routes_, [link](const Route& route) { return route.link == link; });
    listeners_.remove(link);
}

std::span<const std::uint32_t> Routes::receivers(std::span<const std::byte> frame) {
    receivers_.clear();
    const std::optional<Parties> parties = parties_of(frame);
    if (!parties) {
        return {};
    }
    const auto add_listeners = [&] {
        for (const Listeners::Listener& listener : listeners_.of(parties->to, vlan_of_frame(frame))) {
            if ((receivers_.empty() || receivers_.back() != listener.link) &&
                (listener.port == parties->to_port || (listener.port == 0 && parties->to.is_multicast()))) {
                receivers_.push_back(listener.link);
            }
        }
    };
    if (parties->kind == Parties::Kind::udp && parties->to.is_multicast()) {
        add_listeners();
        return receivers_;
    }
    const auto add_receivers = [&](std::span<const Route> candidates) {
        for (const Route& route : candidates) {
            if (route.lane == 0 && route.ip.is_v6() == parties->to.is_v6() &&
                (parties->kind != Parties::Kind::udp || route.port == parties->to_port)) {
                receivers_.push_back(route.link);
            }
        }
    };
    const bool is_arp = parties->kind == Parties::Kind::arp;
    const bool is_for_all =
        is_arp ? parties->from == parties->to : parties->kind == Parties::Kind::icmp && parties->to.is_multicast();
    add_receivers(is_for_all ? routes_ : holders(parties->to));
    if (is_arp && !is_for_all) {
        add_receivers(holders(parties->from));  // another machine uses its address
    }
    if (receivers_.empty() && parties->kind == Parties::Kind::udp) {
        add_listeners();  // the unicast line of an ingest
    }
    return receivers_;
}

bool Routes::may_send(std::uint32_t link, std::span<const std::byte> frame) const {
    const std::optional<Parties> parties = parties_of(frame);
    if (!parties) {
        const std::optional<wire::Group> line = wire::read_line_notice(frame);
        return line && (line->ip.is_multicast() || std::ranges::count(holders(line->ip), link, &Route::link) != 0);
    }
    const bool is_udp = parties->kind == Parties::Kind::udp;
    // Address probes have no source, and MLD reports have a link-local one.
    return (!is_udp && (parties->from.is_unspecified() || parties->from.is_link_local())) ||
           std::ranges::any_of(holders(parties->from),
                               [&](const Route& route) {
                                   return route.link == link && (!is_udp || route.port == parties->from_port);
                               }) ||
           (is_udp && has_line_alone(link, parties->from_port, holders(parties->from),
                                     listeners_.of(parties->from, vlan_of_frame(frame))));
}

}  // namespace bowline::dataplane::host
