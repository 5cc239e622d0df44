#include "control/named_peers.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include <fmt/format.h>

#include "control/retry_pace.hpp"
#include "protocol/mutant.hpp"

namespace bowline::control {

namespace wire = protocol::wire;
using dataplane::PeerIndex;
using protocol::Duration;
using protocol::Time;

namespace {

/// How often a peer that is up is looked at, and the first pause between lookups, which doubles up to 4 s.
constexpr Duration kLookPause = Duration::ms(250);
constexpr std::uint8_t kLookDoublings = 4;
/// An address has this long to answer before the next is tried: ARP and several HELLOs.
constexpr Duration kAddressTrial = Duration::s(1);
/// A lookup that takes longer is an outage.
constexpr Duration kLookupPatience = Duration::s(3);
/// Every visit sees all peers, so thousands of them must not cause one each.
constexpr Duration kVisitPause = Duration::ms(10);

}  // namespace

NamedPeers::NamedPeers(Controller& controller, std::span<const PeerSpec> configured, protocol::Random random,
                       Hooks hooks)
    : controller_(controller), random_(random), hooks_(std::move(hooks)) {
    for (std::size_t i = 0; i < configured.size(); ++i) {
        if (configured[i].host_name.empty()) continue;
        const PeerChange change{static_cast<PeerIndex>(i), configured[i]};
        change_peers({&change, 1});
    }
    controller.set_on_stranger(
        [this](Time now, std::string_view name, wire::IpAddress from) { return on_stranger(now, name, from); });
}

void NamedPeers::change_peers(std::span<const PeerChange> changes) {
    for (const PeerChange& change : changes) {
        if (peers_.erase(change.peer) != 0) hooks_.on_moved(change.peer, {});
        if (!change.spec || change.spec->host_name.empty()) continue;
        peers_[change.peer] = {.index = change.peer,
                               .host_name = change.spec->host_name,
                               .port = change.spec->address(controller_.local().udp_port).port};
        due_at_ = Time();
    }
}

bool NamedPeers::on_stranger(Time now, std::string_view name, wire::IpAddress from) {
    bool is_expected = false;
    for (auto& [index, peer] : peers_) {
        if (name.empty() ? is_up(now, peer) : name != name_of(peer)) continue;
        is_expected = true;
        peer.greeted_from = from;
        peer.greeted_by_name = !name.empty();
        if (!peer.is_looked_up) peer.due_at = earlier(peer.due_at, peer.may_hurry_at);
        due_at_ = earlier(due_at_, peer.due_at);
    }
    return is_expected;
}

/// A packet is matched by its tag, wherever it comes from. So being heard does not show that `ip` is right.
bool NamedPeers::is_up(Time now, Peer& peer) const {
    if (peer.ip.is_unspecified() || !controller_.answers(now, peer.index)) return false;
    peer.is_proved = peer.is_proved || !controller_.handshake(peer.index).greeting() ||
                     protocol::mutated("named_peer_stays_if_heard");
    return peer.is_proved;
}

void NamedPeers::on_deadline(Time now) {
    due_at_ = Time::never();
    for (auto& [index, peer] : peers_) {
        if (peer.due_at <= now) look_after(now, peer);
        due_at_ = earlier(due_at_, peer.due_at);
    }
    due_at_ = std::max(due_at_, now + kVisitPause);
}

void NamedPeers::look_after(Time now, Peer& peer) {
    if (peer.is_looked_up) {
        if (!is_up(now, peer)) warn_of_outage(peer, "the resolver does not answer", "resolve");
        peer.due_at = Time::never();
    } else if (is_up(now, peer) && !peer.greeted_from) {
        peer.rounds = 0;
        peer.is_warned_of = false;
        peer.due_at = now + kLookPause;
    } else {
        peer.is_looked_up = true;
        peer.due_at = now + kLookupPatience;
        hooks_.look_up(peer.host_name);
    }
}

void NamedPeers::on_resolved(Time now, const Resolution& resolution) {
    for (auto& [index, peer] : peers_) {
        if (!peer.is_looked_up || peer.host_name != resolution.host_name) continue;
        settle(now, peer, resolution);
        peer.is_looked_up = false;
        peer.greeted_from.reset();
        peer.due_at = now + jittered(kLookPause * (std::int64_t{1} << peer.rounds), random_);
        if (peer.rounds < kLookDoublings) ++peer.rounds;
        // With jitter, or two nodes could for ever take each other's last address at the same moment.
        peer.may_hurry_at = now + jittered(kLookPause / 2, random_);
        due_at_ = earlier(due_at_, peer.due_at);
    }
}

/// A failure leaves the peer its address: the resolver may be what is down.
void NamedPeers::settle(Time now, Peer& peer, const Resolution& resolution) {
    std::string why = resolution.failure;
    Addresses usable;
    for (const wire::IpAddress ip : resolution.addresses) {
        if (const std::string objection = objection_to(now, peer, ip); objection.empty()) {
            usable.push_back(ip);
        } else {
            why = fmt::format("its address {} {}", ip.to_string(), objection);
        }
    }
    if (usable.empty()) {
        if (!is_up(now, peer)) warn_of_outage(peer, why, resolution.addresses.empty() ? "resolve" : "use");
        return;
    }
    // In one order, although DNS rotates its answers.
    std::ranges::sort(usable, {}, [](wire::IpAddress ip) { return std::pair(ip.is_v6(), ip); });
    usable.erase(std::unique(usable.begin(), usable.end()), usable.end());
    const wire::IpAddress ip = choose(now, peer, usable);
    if (peer.greeted_from && peer.greeted_by_name && std::ranges::count(usable, *peer.greeted_from) == 0 &&
        !std::exchange(peer.is_greeting_warned_of, true)) {
        hooks_.log(LogLevel::warning,
                   fmt::format("'{}' greets from {}, but its host name '{}' stands for {}; it is not answered there",
                               name_of(peer), peer.greeted_from->to_string(), peer.host_name, ip.to_string()));
    }
    if (ip == peer.ip) return;
    // As containers come and go, one gets the address of another.
    if (const PeerIndex holder = controller_.holder_of({ip, peer.port}); holder != dataplane::kNoPeer) {
        move(now, peers_.at(holder), {});
    }
    move(now, peer, ip);
}

/// Empty if the peer may have the address.
std::string NamedPeers::objection_to(Time now, const Peer& peer, wire::IpAddress ip) {
    const LocalNode& local = controller_.local();
    const bool has_kernel = local.routing == dataplane::Routing::kernel;
    if (local.address.subnet_for(ip) == nullptr) return fmt::format("is {}, which this node lacks", ip.family());
    if (ip.is_unspecified() || ip.is_multicast() || (has_kernel ? ip.is_link_local() : ip.is_loopback())) {
        return "is not one that this device can reach";
    }
    if (local.address.is_at(ip) && peer.port == local.udp_port)
        return "is this node's own, with the same port; write HOST:PORT";
    if (!local.address.next_hop(ip, false)) return "is outside this node's network, and there is no `gateway`";
    const PeerIndex holder = controller_.holder_of({ip, peer.port});
    if (holder == dataplane::kNoPeer || holder == peer.index) return {};
    if (const auto named = peers_.find(holder); named != peers_.end() && !is_up(now, named->second)) return {};
    return fmt::format("belongs to '{}'", controller_.handshake(holder).peer_name().view());
}

wire::IpAddress NamedPeers::choose(Time now, Peer& peer, const Addresses& usable) const {
    const auto current = std::ranges::find(usable, peer.ip);
    const bool is_there = is_up(now, peer);
    if (is_there && current != usable.end()) return peer.ip;
    if (peer.greeted_from && std::ranges::count(usable, *peer.greeted_from) != 0) return *peer.greeted_from;
    if (current == usable.end()) return is_there ? peer.ip : usable.front();
    if (now - peer.moved_at < kAddressTrial) return peer.ip;
    return current + 1 != usable.end() ? *(current + 1) : usable.front();
}

void NamedPeers::move(Time now, Peer& peer, wire::IpAddress ip) {
    if (!ip.is_unspecified()) {
        // Trying addresses in turn may go on for as long as the peer is down.
        const bool is_news = peer.ip.is_unspecified() || peer.is_proved;
        hooks_.log(
            is_news ? LogLevel::info : LogLevel::debug,
            fmt::format("peer '{}': the host name '{}' stands for {}", name_of(peer), peer.host_name, ip.to_string()));
    }
    peer.ip = ip;
    peer.is_proved = false;
    peer.moved_at = now;
    controller_.move_peer(now, peer.index, ip);
    hooks_.on_moved(peer.index, ip);
}

void NamedPeers::warn_of_outage(Peer& peer, const std::string& why, std::string_view verb) const {
    if (std::exchange(peer.is_warned_of, true)) return;
    hooks_.log(LogLevel::warning, fmt::format("peer '{}': cannot {} the host name '{}': {}. This node keeps trying; "
                                              "check the name with `getent ahosts {}`",
                                              name_of(peer), verb, peer.host_name, why, peer.host_name));
}

std::string_view NamedPeers::name_of(const Peer& peer) const {
    return controller_.handshake(peer.index).peer_name().view();
}

}  // namespace bowline::control
