// This node's own addresses (RFC 5227, RFC 4862): probed before they are used, defended afterwards.

#include <fmt/format.h>

#include "control/control_frame.hpp"
#include "control/controller.hpp"

namespace bowline::control {

namespace wire = protocol::wire;
using protocol::Duration;
using protocol::Time;
using State = AddressStatus::State;

void Controller::probe_address_first(Duration duration) {
    probe_.emplace(duration);
    address_status_ = AddressStatus{.state = State::probing};
}

/// On a link that is new to us, or may be.
void Controller::claim_addresses(Time now) {
    if (local_.address.ipv6()) {
        listener_.join(now);
        report_group(now);
    }
    if (probe_) return probe_->start(now);
    for (const Subnet& subnet : local_.address.subnets) {
        broadcast(wire::make_arp_announcement(local_.address.mac, subnet.ip));
    }
}

void Controller::on_listener_query(Time now, const wire::ParsedFrame& frame) {
    const wire::ListenerQuery query = wire::parse_listener_query(frame);
    const std::optional<wire::IpAddress> own = local_.address.ipv6();
    if (!own || (!query.group.is_unspecified() && query.group != wire::solicited_node_group(*own))) {
        return counters_.add(Counter::not_for_us);
    }
    listener_.on_query(now, query, random_);
}

void Controller::report_group(Time now) {
    if (const std::optional<wire::ListenerReport> report = listener_.poll(now)) {
        counters_.add(Counter::mld_reports_sent);
        transmit(make_listener_frame(*report, local_.address.mac, *local_.address.ipv6(), local_.vlan));
    }
}

void Controller::continue_probing(Time now) {
    switch (probe_->poll(now)) {
        case AddressProbe::Step::wait:
            return;
        case AddressProbe::Step::send_probe:
            for (const Subnet& subnet : local_.address.subnets) {
                broadcast(wire::make_arp_probe(local_.address.mac, subnet.ip));
            }
            return;
        case AddressProbe::Step::address_is_free:
            if (address_status().state == State::taken) {
                log(LogLevel::warning, fmt::format("address {} is free again: this node uses it",
                                                   address_status().taken_of(local_.address).to_string()));
            }
            probe_.reset();
            address_status_ = AddressStatus{};
            if (!stopping_) start(now);
    }
}

void Controller::on_arp_while_probing(Time now, const wire::Arp& arp) {
    if (!AddressProbe::conflicts(arp, local_.address)) return;
    counters_.add(Counter::duplicate_address);
    // The first conflict usually fails the start, with an error of its own.
    if (address_status().state == State::taken) {
        warn(now, address_taken_text(local_.address.source_for(arp.sender_ip), arp.sender_mac) +
                      ". It stays silent until the address is free");
    }
    address_status_ = AddressStatus{.state = State::taken, .is_ipv6 = arp.sender_ip.is_v6(), .holder = arp.sender_mac};
    // Jitter, so that one of two nodes that probe together gets the address.
    const std::uint64_t jitter = random_.below(static_cast<std::uint64_t>(AddressProbe::kRetryAfter.ns() / 2));
    probe_->start(now + AddressProbe::kRetryAfter + Duration::ns(static_cast<std::int64_t>(jitter)));
}

/// `arp` conflicts with the address that we hold.
void Controller::defend_address(Time now, const wire::Arp& arp) {
    const wire::IpAddress own = local_.address.source_for(arp.sender_ip);
    const std::string address = own.to_string();
    if (arp.sender_ip != own) {
        // A probe: the ordinary reply is the defence.
        counters_.add(Counter::address_defended);
        return warn(now, fmt::format("{} asked whether {} is free and was told that this node has it; if that host is "
                                     "configured with it, give it another",
                                     arp.sender_mac.to_string(), address));
    }
    warn(now, fmt::format("{} is used by another machine, too: {} says so. This node defends the address, but packets "
                          "may go astray until one of the two has another",
                          address, arp.sender_mac.to_string()));
    if (stopping_ || !defences_.try_take(now)) return;
    counters_.add(Counter::address_defended);
    broadcast(wire::make_arp_announcement(local_.address.mac, own));
}

void Controller::broadcast(const wire::Arp& arp) {
    transmit(make_arp_frame(arp, wire::MacAddress::broadcast(), local_.vlan));
}

}  // namespace bowline::control
