// Finding a datagram's sender by its content (§4.3 of docs/PROTOCOL.md). If either node has the setting `advertise`,
// the source address may be that of a NAT, a bridge or a proxy, and even that of another peer. Answers still go only to
// the peer's configured address, so a stranger gains nothing that it could not gain by forging a source address.

#include <algorithm>

#include <fmt/format.h>

#include "control/controller.hpp"
#include "protocol/mutant.hpp"

namespace bowline::control {

namespace wire = protocol::wire;
using dataplane::PeerIndex;
using protocol::KeyMessage;
using protocol::Time;

namespace {

/// A peer repeats its greeting this often in about three seconds.
constexpr std::uint8_t kGreetingsBeforeWarning = 10;

}  // namespace

bool Controller::is_translated(bool peer_advertises) const {
    return (peer_advertises && !protocol::mutated("published_peer_by_address")) ||
           (local_.advertised && !protocol::mutated("published_node_trusts_source"));
}

void Controller::find_sender_by_name(Time now, Frame& frame, const wire::Hello& hello) {
    if (!is_translated((hello.features & wire::kAdvertises) != 0)) return;
    const auto named = std::ranges::find_if(
        peers_, [&](const Peer& peer) { return peer.configured && peer.name() == hello.from.view(); });
    const auto index = static_cast<PeerIndex>(named - peers_.begin());
    if (named == peers_.end() || !address_of(index) || !(hello.to == local_.name)) return;
    set_sender(now, frame, index);
    note_greeting(now, frame);
}

void Controller::find_sender_by_key(Time now, Frame& frame, const KeyMessage& message) {
    if (!is_secured() || message.type == KeyMessage::Type::refusal || message.level != settings_.security ||
        !is_translated(message.max_packet == KeyMessage::kAdvertises) ||
        protocol::mutated("published_keys_by_address")) {
        return;
    }
    if (frame.sender != dataplane::kNoPeer && exchange_of(frame.sender).is_from_peer(message)) return;
    // The search starts where the last one ended. The messages of one exchange then cost one trial each, and a search
    // that the rate limit has cut short goes on when the message is repeated.
    for (std::size_t left = peers_.size(); left > 0; --left) {
        if (!keys_->trials.try_take(now)) {
            frame.sender = dataplane::kNoPeer;
            return counters_.add(Counter::key_rate_limited);
        }
        const auto index = static_cast<PeerIndex>(keys_->next_trial);
        if (address_of(index) && exchange_of(index).is_from_peer(message)) {
            set_sender(now, frame, index);
            return note_greeting(now, frame);
        }
        keys_->next_trial = (keys_->next_trial + 1) % peers_.size();
    }
}

/// `index` is our own number for the sender, which a packet repeats in its slot or in its envelope.
void Controller::find_sender_by_number(Time now, Frame& frame, PeerIndex index) {
    if (index < peers_.size() && address_of(index) && is_translated(peers_[index].advertises)) {
        set_sender(now, frame, index);
    }
}

/// A RESET repeats the slot and the tag that its sender has given us.
void Controller::find_sender_of_reset(Time now, Frame& frame, const wire::Header& header) {
    if (protocol::mutated("published_reset_by_address")) return;
    const auto sender = std::ranges::find_if(peers_, [&](const Peer& peer) {
        return is_translated(peer.advertises) && peer.handshake.in_use() &&
               peer.handshake.agreement().peer.tag == header.tag && peer.handshake.agreement().peer.slot == header.slot;
    });
    find_sender_by_number(now, frame, static_cast<PeerIndex>(sender - peers_.begin()));
}

/// Replies are routed back the way that a frame came. If that is not the way to the peer's address, the frame gets the
/// peer's route instead. Without such a route it has no sender, and the peer will repeat it.
void Controller::set_sender(Time now, Frame& frame, PeerIndex index) {
    frame.sender = index;
    const wire::IpAddress ip = addresses_.of(index).ip;
    if (frame.src_ip == ip) return;
    const std::optional<Route> route = link_->route_to(index);
    if (!route) {
        frame.sender = dataplane::kNoPeer;
        return link_->want_route(now, index);
    }
    frame.src_mac = route->next_hop;
    if (frame.dst_ip.is_v6() != ip.is_v6()) frame.dst_ip = route->source;
}

/// Warns of a peer that keeps greeting from another address, and so evidently does not get our answers.
void Controller::note_greeting(Time now, const Frame& frame) {
    const wire::UdpAddress source{frame.src_ip, frame.src_port};
    if (frame.sender == dataplane::kNoPeer || source == addresses_.of(frame.sender) || answers(now, frame.sender))
        return;
    Peer& peer = peers_[frame.sender];
    if (++peer.greetings_from_elsewhere < kGreetingsBeforeWarning) return;
    peer.greetings_from_elsewhere = 0;
    warn(now, fmt::format("peer '{}' greets from {}, but does not get the answers that are sent to {}. Check that "
                          "this is the address that it advertises, and that this UDP port is published",
                          peer.name(), source.to_string(0), addresses_.of(frame.sender).to_string(0)));
}

}  // namespace bowline::control
