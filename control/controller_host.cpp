// Peers on this machine, which are reached through shared memory.

#include <fmt/format.h>

#include "control/controller.hpp"
#include "protocol/mutant.hpp"
#include "protocol/wire/host_mac.hpp"

namespace bowline::control {

using dataplane::PeerIndex;
using protocol::Time;

std::optional<protocol::wire::UdpAddress> Controller::address_of(PeerIndex peer) const {
    const protocol::wire::UdpAddress& address = addresses_.of(peer);
    return peers_[peer].configured && !address.ip.is_unspecified() ? std::optional(address) : std::nullopt;
}

bool Controller::is_on_host(PeerIndex peer) const {
    const auto link = host_links_.find(peer);
    return link != host_links_.end() && link->second.address == address_of(peer);
}

protocol::wire::Endpoints Controller::on_host_link(Time now, PeerIndex index, const HostLink& link) {
    Peer& peer = peers_[index];
    host_links_[index] = link;
    if (is_on_host(index)) {
        choose_way(index);
        // As after a move, the handshake shows whether this is the process that we knew.
        if ((is_static() || peer.in_view) && !stopping_) peer.handshake.greet(now);
        if (is_secured()) exchange_of(index).hasten(now);
        due_.hasten(index, now);
    }
    const protocol::wire::IpAddress own = local_.address.source_for(link.address.ip);
    protocol::wire::UdpAddress other = link.address;
    if (other.ip.is_v6() != own.is_v6()) {
        other.ip = own.unspecified();  // a reload has removed or moved the peer while the link was being made
    }
    protocol::wire::Endpoints incoming = endpoints_to(other, {protocol::wire::host_mac(index), own});
    std::swap(incoming.src_mac, incoming.dst_mac);
    std::swap(incoming.src_ip, incoming.dst_ip);
    std::swap(incoming.src_port, incoming.dst_port);
    return incoming;
}

void Controller::on_host_link_lost(Time now, PeerIndex index) {
    Peer& peer = peers_[index];
    const bool was_on_host = is_on_host(index);
    host_links_.erase(index);
    if (!was_on_host) return;
    choose_way(index);
    due_.hasten(index, now);
    if (!peer.handshake.in_use() || stopping_ || protocol::mutated("host_loss_waits")) return;
    log(LogLevel::info, fmt::format("{} has died or hung up", who(index)));
    counters_.add(Counter::peers_silent);
    // The process may live, and link again. So this counts as silence, which forgets nothing.
    leave(now, index, dataplane::DownReason::silent);
    if (protocol::mutated("host_loss_forgets")) forget(now, index);
}

void Controller::choose_way(PeerIndex index) {
    Peer& peer = peers_[index];
    if (is_on_host(index) || !address_of(index) || local_.is_found_by_name) {
        link_->remove_peer(index);
    } else {
        link_->put_peer(index, addresses_.of(index).ip, peer.static_mac);
    }
    link_->end_greeting(index);  // its answer would take the old way
    peer.endpoints_due = true;
    liveness_.set_on_host(index, is_on_host(index) && !protocol::mutated("host_heartbeats_apart"));
}

}  // namespace bowline::control
