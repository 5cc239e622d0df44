#include "control/link/kernel_link.hpp"

#include <utility>

#include "protocol/mutant.hpp"
#include "protocol/wire/kernel_mac.hpp"

namespace bowline::control {

namespace wire = protocol::wire;
using dataplane::PeerIndex;
using protocol::Time;

KernelLink::KernelLink(OwnAddress own, std::size_t peers, LinkOwner& owner, Counters& counters)
    : own_(std::move(own)), owner_(owner), counters_(counters), peers_(peers) {}

void KernelLink::put_peer(PeerIndex peer, wire::IpAddress ip, std::optional<wire::MacAddress> /*static_mac*/) {
    const Subnet* const subnet = own_.subnet_for(ip);
    if (subnet == nullptr) return remove_peer(peer);
    // A peer that moves within its family still knows us by the same address.
    if (!may_use(peer, ip)) peers_[peer] = {.source = subnet->ip, .proved = subnet->ip, .greeted_at = {}};
    peers_[peer].is_reachable = true;
    peers_[peer].is_up = false;
}

std::optional<Route> KernelLink::route_to(PeerIndex peer) const {
    if (!peers_[peer].is_reachable) return std::nullopt;
    return Route{wire::kKernelMac, peers_[peer].source};
}

void KernelLink::on_greeted(Time now, PeerIndex peer, const Route& back) {
    if (!may_use(peer, back.source)) return;
    peers_[peer].greeted_at = back.source;
    peers_[peer].is_greeted = true;
    on_key_message(now, peer, back);
}

std::optional<Route> KernelLink::route_of_answer(PeerIndex peer) const {
    if (!peers_[peer].is_greeted) return std::nullopt;
    return Route{wire::kKernelMac, peers_[peer].greeted_at};
}

/// An address that is not proved is still a better guess than the kernel's.
void KernelLink::on_key_message(Time now, PeerIndex peer, const Route& back) {
    const bool may_guess = !peers_[peer].is_up || protocol::mutated("source_follows_any_hello");
    if (may_guess && may_use(peer, back.source)) use(now, peer, back.source);
}

void KernelLink::on_proved(Time now, PeerIndex peer, const Route& back) {
    if (!may_use(peer, back.source)) return;
    peers_[peer].proved = back.source;
    set_down(now, peer, false);
}

void KernelLink::set_down(Time now, PeerIndex peer, bool is_down) {
    Peer& known = peers_[peer];
    if (!known.is_reachable || (is_down && protocol::mutated("source_outlives_peer"))) return;
    known.is_up = !is_down;
    use(now, peer, is_down ? own_.source_for(known.source) : known.proved);
}

std::size_t KernelLink::on_frame(Time /*now*/, const wire::ParsedFrame& /*frame*/, std::span<std::byte> /*bytes*/) {
    counters_.add(Counter::not_for_us);
    return 0;
}

bool KernelLink::may_use(PeerIndex peer, wire::IpAddress source) const {
    return peers_[peer].is_reachable && peers_[peer].source.is_v6() == source.is_v6() &&
           !protocol::mutated("source_left_to_kernel");
}

void KernelLink::use(Time now, PeerIndex peer, wire::IpAddress source) {
    if (std::exchange(peers_[peer].source, source) != source) owner_.on_route_changed(now, peer);
}

}  // namespace bowline::control
