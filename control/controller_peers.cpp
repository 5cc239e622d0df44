// The set of configured peers, at start-up and on reload.

#include <fmt/format.h>

#include "control/controller.hpp"
#include "control/made_up_address.hpp"
#include "protocol/check.hpp"

namespace bowline::control {

using dataplane::Command;
using dataplane::DownReason;
using dataplane::PeerIndex;
using protocol::Duration;
using protocol::Time;

namespace {

constexpr Duration kResetInterval = Duration::ms(10);  // per peer
constexpr std::uint32_t kResetBurst = 16;

}  // namespace

void Controller::reserve_peer(PeerIndex index, const protocol::wire::NodeName& name,
                              const protocol::Handshake::History& history) {
    BOWLINE_CHECK(index <= peers_.size() && index < activity_.size());
    Peer peer{.handshake = protocol::Handshake(own_terms_, name, static_cast<std::uint16_t>(2 * index), random_),
              .resets = TokenBucket(kResetInterval, kResetBurst)};
    peer.handshake.restore(history);
    if (history.has_met) peer.incarnation = history.incarnation;
    if (index == peers_.size()) {
        peers_.push_back(peer);
    } else {
        BOWLINE_CHECK(!peers_[index].configured && !peers_[index].part_due);
        peers_[index] = peer;
        addresses_.set(index, {});
        if (keys_ != nullptr) keys_->peers[index].reset();
    }
    list_key(Time(), index, std::nullopt);
}

void Controller::set_address(PeerIndex index, const PeerSpec& spec) {
    addresses_.set(index, local_.is_found_by_name ? protocol::wire::UdpAddress{made_up_address(index), local_.udp_port}
                                                  : spec.address(local_.udp_port));
}

void Controller::index_addresses() {
    ++peers_version_;
    addresses_.index([this](PeerIndex index) { return peers_[index].configured; });
}

/// Tells the user of a peer that no route can lead to.
void Controller::look_for_way(PeerIndex index) {
    const Peer& peer = peers_[index];
    const protocol::wire::IpAddress ip = addresses_.of(index).ip;
    if (ip.is_unspecified() || is_on_host(index) || local_.address.next_hop(ip, peer.static_mac.has_value())) return;
    const Subnet* const subnet = local_.address.subnet_for(ip);
    if (subnet == nullptr) {
        return log(LogLevel::error, fmt::format("peer '{}' at {} cannot be reached: add an {} address to `address`",
                                                peer.name(), where(index), ip.family()));
    }
    log(LogLevel::error,
        fmt::format("peer '{}' at {} cannot be reached: the address is outside {} and no gateway is configured; set "
                    "`gateway`, or give the peer's `mac`",
                    peer.name(), where(index), subnet->to_string()));
}

void Controller::change_peers(Time now, std::span<const PeerChange> changes) {
    const auto is_member = [this](PeerIndex index) { return index < peers_.size() && peers_[index].in_view; };
    bool view_changes = false;
    for (const PeerChange& change : changes) {
        const bool was_member = is_member(change.peer);
        if (change.spec) {
            put_peer(now, change);
        } else {
            remove_peer(now, change.peer);
        }
        view_changes = view_changes || is_member(change.peer) != was_member;
    }
    index_addresses();
    if (view_changes) rebuild_view();
}

/// Handles a peer that is new, returning or has moved.
void Controller::put_peer(Time now, const PeerChange& change) {
    const PeerIndex index = change.peer;
    if (index == peers_.size()) reserve_peer(index, change.spec->name);
    BOWLINE_CHECK(index < peers_.size() && peers_[index].handshake.peer_name() == change.spec->name);
    Peer& peer = peers_[index];
    set_address(index, *change.spec);
    peer.static_mac = change.spec->static_mac;
    const bool was_configured = peer.configured;
    peer.configured = true;
    choose_way(index);
    look_for_way(index);
    if (was_configured) {
        // The handshake shows whether the same process is at the new address. Either way, nothing is lost or
        // duplicated.
        peer.handshake.greet(now);
    } else {
        peer.adopt_due = true;
        peer.changed_at = now;
        if (discovers_) {
            peer.handshake.greet(now);
        } else if (is_static()) {
            set_in_view(now, index, true, DownReason::none);
        }
        if (settings_.conn_expiry.ns() > 0) idle_.set(index, now + settings_.conn_expiry);
    }
    list_key(now, index, change.spec->listed_key);
    due_.hasten(index, now);
}

void Controller::move_peer(Time now, PeerIndex peer, protocol::wire::IpAddress ip) {
    BOWLINE_CHECK(peer < peers_.size() && peers_[peer].configured);
    addresses_.set(peer, {ip, addresses_.of(peer).port});
    index_addresses();
    choose_way(peer);
    peers_[peer].handshake.greet(now);
    if (is_secured()) exchange_of(peer).hasten(now);
    due_.hasten(peer, now);
}

/// Stops all handshakes with the peer. service() tells the worker, which tells the peer.
void Controller::remove_peer(Time now, PeerIndex index) {
    BOWLINE_CHECK(index < peers_.size());
    Peer& peer = peers_[index];
    if (!peer.configured) return;
    // The worker counts its peers, so it must not part with one that it has yet to adopt.
    peer.part_due = peer.part_due || !peer.adopt_due;
    peer.configured = peer.adopt_due = false;
    set_in_view(now, index, false, DownReason::excluded);
    peer.handshake.on_forgotten();
    list_key(now, index, std::nullopt);
    liveness_.unwatch(index);
    link_->remove_peer(index);
    idle_.remove(index);
    due_.hasten(index, now);
    log(LogLevel::info, fmt::format("{} is no longer configured", who(index)));
}

/// `part` precedes `adopt`, so that a peer removed and immediately re-added starts afresh.
void Controller::say_configuration(PeerIndex index) {
    Peer& peer = peers_[index];
    if (peer.part_due) {
        peer.part_due = false;
        say(Command::Kind::part, index);
        if (peer.worker_has_in_view) {
            peer.worker_has_in_view = false;  // implied by `part`
            count_membership(peer);
        }
    }
    if (peer.adopt_due) {
        peer.adopt_due = false;
        say(Command::Kind::adopt, index);
    }
}

}  // namespace bowline::control
