#include "control/link/ethernet_link.hpp"

#include <string>

#include <fmt/format.h>

#include "control/control_frame.hpp"

namespace bowline::control {

namespace wire = protocol::wire;
using dataplane::PeerIndex;
using protocol::Duration;
using protocol::Time;
using State = AddressStatus::State;

EthernetLink::EthernetLink(const LocalNode& local, const Options& options, const PeerAddresses& addresses,
                           LinkOwner& owner, protocol::Random& random, Counters& counters)
    : own_(local.address),
      vlan_(local.vlan),
      learns_from_handshakes_(options.learns_from_handshakes),
      addresses_(addresses),
      owner_(owner),
      random_(random),
      counters_(counters),
      next_hops_(own_, options.peers + local.servers.size(), random, counters),
      greeted_from_(options.peers),
      groups_(own_, vlan_, random, counters) {
    std::size_t place = options.peers;
    for (const wire::IpAddress server : local.servers) {
        next_hops_.set(place, {.ip = server, .static_mac = std::nullopt});
        if (const NextHops::Hop hop = next_hops_.hop_of(place++); hop != NextHops::kNoHop) server_hops_.push_back(hop);
    }
}

// — peers —

void EthernetLink::put_peer(PeerIndex peer, wire::IpAddress ip, std::optional<wire::MacAddress> static_mac) {
    // The device does not bring our own frames back, so another port of our address is reached only by shared memory.
    if (own_.has(ip)) return remove_peer(peer);
    next_hops_.set(peer, {.ip = ip, .static_mac = static_mac});
}

void EthernetLink::remove_peer(PeerIndex peer) {
    next_hops_.unset(peer);
    end_greeting(peer);
}

std::optional<Route> EthernetLink::route_to(PeerIndex peer) const {
    const NextHops::Hop hop = next_hops_.hop_of(peer);
    const std::optional<wire::MacAddress> mac = hop != NextHops::kNoHop ? next_hops_.mac_of(hop) : std::nullopt;
    if (!mac) return std::nullopt;
    return Route{*mac, own_.source_for(addresses_.of(peer).ip)};
}

void EthernetLink::want_route(Time now, PeerIndex peer) {
    if (const NextHops::Hop hop = next_hops_.hop_of(peer); hop != NextHops::kNoHop) next_hops_.want(now, hop);
}

void EthernetLink::on_greeted(Time now, PeerIndex peer, const Route& back) {
    if (!is_own_hop(peer)) return;
    greeted_from_[peer] = back.next_hop;
    const NextHops::Hop hop = next_hops_.hop_of(peer);
    if (next_hops_.on_heard(now, hop, back.next_hop)) on_hop_changed(now, hop);
}

std::optional<Route> EthernetLink::route_of_answer(PeerIndex peer) const {
    if (greeted_from_[peer].is_zero()) return std::nullopt;
    return Route{greeted_from_[peer], own_.source_for(addresses_.of(peer).ip)};
}

void EthernetLink::on_proved(Time now, PeerIndex peer, const Route& back) {
    const NextHops::Hop hop = next_hops_.hop_of(peer);
    if (is_own_hop(peer) && next_hops_.on_verified(now, hop, back.next_hop)) on_hop_changed(now, hop);
}

/// True if the MAC of the peer's next hop can be learned from its frames.
bool EthernetLink::is_own_hop(PeerIndex peer) const {
    const NextHops::Hop hop = next_hops_.hop_of(peer);
    return learns_from_handshakes_ && hop != NextHops::kNoHop && next_hops_.ip_of(hop) == addresses_.of(peer).ip &&
           !next_hops_.is_static(hop);
}

void EthernetLink::on_hop_changed(Time now, NextHops::Hop hop) {
    const auto redirect = [&](PeerIndex peer) {
        if (next_hops_.hop_of(peer) == hop) owner_.on_route_changed(now, peer);
    };
    // Only a gateway serves peers at other addresses.
    const wire::IpAddress ip = next_hops_.ip_of(hop);
    if (ip == own_.subnet_for(ip)->gateway) {
        for (std::size_t i = 0; i < greeted_from_.size(); ++i) redirect(static_cast<PeerIndex>(i));
    } else {
        for (const PeerIndex peer : addresses_.peers_at(ip)) redirect(peer);
    }
}

// — other hosts —

bool EthernetLink::send_to_server(std::uint16_t from_port, const wire::UdpAddress& to,
                                  std::span<const std::byte> payload) {
    const NextHops::Hop hop = next_hops_.find(own_.next_hop(to.ip, false).value_or(to.ip));
    const std::optional<wire::MacAddress> mac = hop != NextHops::kNoHop ? next_hops_.mac_of(hop) : std::nullopt;
    if (!mac || probe_) return false;
    owner_.transmit(make_foreign_frame(payload, {.src_mac = own_.mac,
                                                 .dst_mac = *mac,
                                                 .src_ip = own_.source_for(to.ip),
                                                 .dst_ip = to.ip,
                                                 .src_port = from_port,
                                                 .dst_port = to.port,
                                                 .vlan = vlan_}));
    return true;
}

// — frames and timers —

std::size_t EthernetLink::on_frame(Time now, const wire::ParsedFrame& frame, std::span<std::byte> bytes) {
    if (frame.kind == wire::FrameClass::icmp_echo_request) return on_echo_request(now, bytes);
    frame.kind == wire::FrameClass::arp ? on_arp(now, frame) : groups_.on_frame(now, frame);
    return 0;
}

std::size_t EthernetLink::on_echo_request(Time now, std::span<std::byte> bytes) {
    if (!echoes_.try_take(now)) {
        counters_.add(Counter::echo_rate_limited);
        return 0;
    }
    counters_.add(Counter::echo_replies_sent);
    return wire::turn_into_echo_reply(bytes, own_.mac);
}

void EthernetLink::on_arp(Time now, const wire::ParsedFrame& frame) {
    const std::optional<wire::Arp> arp = wire::parse_arp(frame);
    if (!arp) return counters_.add(wire::Stray::bad_arp);
    if (probe_) return on_arp_while_probing(now, *arp);
    const NextHops::Outcome outcome = next_hops_.on_arp(now, *arp);
    if (outcome.conflict || (outcome.reply && arp->is_probe())) defend_address(now, *arp);
    if (outcome.changed != NextHops::kNoHop) on_hop_changed(now, outcome.changed);
    if (!outcome.reply) return;
    if (!arp_replies_.try_take(now)) return counters_.add(Counter::arp_rate_limited);
    counters_.add(Counter::arp_replies_sent);
    owner_.transmit(make_arp_frame(*outcome.reply, outcome.reply->target_mac, vlan_));
}

void EthernetLink::tend_addresses(Time now) {
    report_groups(now);
    if (probe_ && owner_.has_room_for_deadline()) continue_probing(now);
}

void EthernetLink::tend_routes(Time now) {
    NextHops::Request request;
    while (!probe_ && owner_.has_room_for_deadline() && next_hops_.poll_request(now, request)) {
        owner_.transmit(make_arp_frame(request.arp, request.to, vlan_));
    }
}

Time EthernetLink::next_deadline() const {
    return earlier(probe_ ? probe_->next_deadline() : next_hops_.next_deadline(), groups_.next_deadline());
}

// — our addresses: probed before they are used, defended afterwards —

void EthernetLink::probe_first(Duration duration) {
    probe_.emplace(duration);
    status_ = AddressStatus{.state = State::probing};
}

void EthernetLink::set_own_mac(wire::MacAddress mac) {
    own_.mac = mac;
    next_hops_.set_own_mac(mac);
}

void EthernetLink::claim_addresses(Time now) {
    groups_.join(now, !probe_);
    report_groups(now);
    if (probe_) return probe_->start(now);
    for (const NextHops::Hop hop : server_hops_) next_hops_.want(now, hop);
    for (const Subnet& subnet : own_.subnets) {
        broadcast(wire::make_arp_announcement(own_.mac, subnet.ip));
    }
}

void EthernetLink::begin_stop(Time now) {
    stopping_ = true;
    groups_.begin_stop(now);
    report_groups(now);
}

void EthernetLink::report_groups(Time now) {
    while (owner_.has_room_for_deadline()) {
        const std::optional<dataplane::ControlFrame> report = groups_.poll(now);
        if (!report) return;
        owner_.transmit(*report);
    }
}

void EthernetLink::continue_probing(Time now) {
    switch (probe_->poll(now)) {
        case AddressProbe::Step::wait:
            return;
        case AddressProbe::Step::send_probe:
            for (const Subnet& subnet : own_.subnets) {
                broadcast(wire::make_arp_probe(own_.mac, subnet.ip));
            }
            return;
        case AddressProbe::Step::address_is_free:
            if (address_status().state == State::taken) {
                owner_.log(LogLevel::warning, fmt::format("address {} is free again: this node uses it",
                                                          address_status().taken_of(own_).to_string()));
            }
            probe_.reset();
            status_ = AddressStatus{};
            owner_.on_address_free(now);
    }
}

void EthernetLink::on_arp_while_probing(Time now, const wire::Arp& arp) {
    if (!AddressProbe::conflicts(arp, own_)) return;
    counters_.add(Counter::duplicate_address);
    // The first conflict usually fails the start, with an error of its own.
    if (address_status().state == State::taken) {
        owner_.warn(now, address_taken_text(own_.source_for(arp.sender_ip), arp.sender_mac) +
                             ". It stays silent until the address is free");
    }
    status_ = AddressStatus{.state = State::taken, .is_ipv6 = arp.sender_ip.is_v6(), .holder = arp.sender_mac};
    // Jitter, so that one of two nodes that probe together gets the address.
    const std::uint64_t jitter = random_.below(static_cast<std::uint64_t>(AddressProbe::kRetryAfter.ns() / 2));
    probe_->start(now + AddressProbe::kRetryAfter + Duration::ns(static_cast<std::int64_t>(jitter)));
}

/// `arp` conflicts with the address that we hold.
void EthernetLink::defend_address(Time now, const wire::Arp& arp) {
    const wire::IpAddress own = own_.source_for(arp.sender_ip);
    const std::string address = own.to_string();
    if (arp.sender_ip != own) {
        // A probe: the ordinary reply is the defence.
        counters_.add(Counter::address_defended);
        return owner_.warn(
            now, fmt::format("{} asked whether {} is free and was told that this node has it; if that host is "
                             "configured with it, give it another",
                             arp.sender_mac.to_string(), address));
    }
    owner_.warn(
        now, fmt::format("{} is used by another machine, too: {} says so. This node defends the address, but packets "
                         "may go astray until one of the two has another",
                         address, arp.sender_mac.to_string()));
    if (stopping_ || !defences_.try_take(now)) return;
    counters_.add(Counter::address_defended);
    broadcast(wire::make_arp_announcement(own_.mac, own));
}

void EthernetLink::broadcast(const wire::Arp& arp) {
    owner_.transmit(make_arp_frame(arp, wire::MacAddress::broadcast(), vlan_));
}

}  // namespace bowline::control
