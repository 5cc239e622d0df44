// Security (R11): drives each peer's KeyExchange, and says who is refused and why.

#include <fmt/format.h>

#include "control/control_frame.hpp"
#include "control/controller.hpp"
#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::control {

namespace wire = protocol::wire;
using dataplane::Command;
using dataplane::Notice;
using dataplane::PeerIndex;
using protocol::KeyMessage;
using protocol::Security;
using protocol::Time;

// — keys —

void Controller::secure(Keyring keyring, protocol::Entropy entropy, std::uint64_t first_stamp, KeyLog key_log) {
    BOWLINE_CHECK(is_secured() && keys_ == nullptr);
    KeyTerms terms{.name = std::string(local_.name.view()),
                   .key = keyring.own,
                   .level = settings_.security,
                   .rekey_after = settings_.rekey_after,
                   .max_packet = local_.advertised ? KeyMessage::kAdvertises : local_.max_packet,
                   .entropy = std::move(entropy),
                   .first_stamp = first_stamp};
    KeyTrust trust(terms.name, std::move(keyring));
    keys_ = std::make_unique<Keys>(Keys{std::move(terms), std::move(trust), std::move(key_log), {}});
    for (std::size_t i = 0; i < peers_.size(); ++i) list_key(Time(), static_cast<PeerIndex>(i), std::nullopt);
}

void Controller::change_keys(Time now, Keyring keyring) {
    const bool own_changes = keyring.own.public_key() != keys_->terms.key.public_key();
    keys_->terms.key = keyring.own;
    keys_->trust.change(std::move(keyring));
    for (std::size_t i = 0; own_changes && i < peers_.size(); ++i) keys_->peers[i]->exchange.on_own_key_changed(now);
    list_keys_again(now);
}

void Controller::revoke_keys(Time now, std::span<const protocol::PublicKey> keys) {
    if (!is_secured() || !keys_->trust.revoke(keys)) return;
    list_keys_again(now);
    for (const std::unique_ptr<PeerKeys>& peer : keys_->peers) {
        const std::optional<protocol::PublicKey>& key = peer->exchange.peer_key();
        if (!key || !keys_->trust.is_revoked(*key)) continue;
        warn(now, fmt::format("the key {} is revoked in etcd, but `public_keys_file` decides here; remove the key "
                              "from this node's configuration and reload",
                              protocol::to_hex(key->bytes)));
    }
}

void Controller::list_keys_again(Time now) {
    ++keys_->version;
    for (std::size_t i = 0; i < peers_.size(); ++i) {
        list_key(now, static_cast<PeerIndex>(i), keys_->peers[i]->listed);
        due_.hasten(static_cast<PeerIndex>(i), now);
    }
}

void Controller::on_clock_jump(Time now) {
    keys_->halts_due = 0;
    for (std::size_t i = 0; i < peers_.size(); ++i) {
        const auto index = static_cast<PeerIndex>(i);
        exchange_of(index).on_clock_jump(now);
        keys_->halts_due += exchange_of(index).has_halt() ? 1U : 0U;
        due_.hasten(index, now);
    }
    log(LogLevel::info, "the clocks have jumped, as after a pause or a snapshot: all session keys are replaced");
}

/// Works out which key the peer must prove. `listed` is the one that the source of members gives.
void Controller::list_key(Time now, PeerIndex index, std::optional<protocol::PublicKey> listed) {
    if (keys_ == nullptr) return;
    const Peer& peer = peers_[index];
    if (index == keys_->peers.size()) keys_->peers.emplace_back();
    if (keys_->peers[index] == nullptr) {
        keys_->peers[index] = std::make_unique<PeerKeys>(PeerKeys{{keys_->terms, std::string(peer.name()), index}, {}});
    }
    keys_->peers[index]->listed = listed;
    exchange_of(index).set_peer_key(now, peer.configured ? keys_->trust.key_of(peer.name(), listed) : std::nullopt);
}

void Controller::rekey(Time now, PeerIndex peer) {
    if (!is_secured() || !peers_[peer].configured) return;
    exchange_of(peer).want(now);
    due_.hasten(peer, now);
}

/// Brings the worker's table up to date and sends an INIT that is due.
void Controller::say_keys(Time now, PeerIndex index) {
    KeyExchange& exchange = exchange_of(index);
    if (peers_[index].handshake.has_transmit() && !exchange.has_session()) exchange.want(now);
    exchange.on_deadline(now);

    Command command;
    command.kind = Command::Kind::put_keys;
    command.peer = index;
    while (exchange.poll_change(command.number, command.keys)) {
        if (keys_->log && command.keys.local_id != 0) keys_->log(command.keys);
        push(command);
    }
    protocol::wipe(command.keys);
    if (exchange.poll_halt()) {
        --keys_->halts_due;
        say(Command::Kind::send_with_keys, index, protocol::kSessionsPerPeer);
    }
    if (const std::optional<std::size_t> place = exchange.poll_switch()) {
        counters_.add(Counter::key_sessions);
        say(Command::Kind::send_with_keys, index, *place);
        if (exchange.is_initiator()) say(Command::Kind::heartbeat, index);  // so that the peer switches too
    }

    if (link_->is_probing() || stopping_ || !exchange.has_init()) return;
    const std::optional<Route> route = route_to(index);
    if (!route) return link_->want_route(now, index);
    if (const std::optional<KeyMessage> init = exchange.poll_init(now, peers_[index].handshake.greeting())) {
        send_key_message(index, *init, *route);
    } else {
        log_refusal(now, index, KeyExchange::Verdict::no_key, settings_.security);
    }
}

void Controller::send_key_message(PeerIndex index, const KeyMessage& message, const Route& route) {
    counters_.add(Counter::key_messages_sent);
    transmit(make_key_frame(message, endpoints_to(addresses_.of(index), route), index));
}

// — input —

/// Strips the trailer off a datagram that the worker has opened. Its sender is the owner of the key, whatever the outer
/// headers say. Returns false if that is no peer any more.
bool Controller::attribute(Frame& frame) {
    BOWLINE_CHECK(frame.payload.size() >= wire::kTrailerBytes);
    const PeerIndex sender = wire::nonce_of(frame.payload).session.peer;
    if (sender >= peers_.size() || !address_of(sender)) {
        counters_.add(Counter::hello_unknown_address);
        return false;
    }
    frame.sender = sender;
    // A reply goes to the peer's address, and so cannot leave from one of the other family.
    const wire::IpAddress ip = addresses_.of(sender).ip;
    if (frame.dst_ip.is_v6() != ip.is_v6()) frame.dst_ip = local_.address.source_for(ip);
    frame.payload = frame.payload.first(frame.payload.size() - wire::kTrailerBytes);
    return true;
}

void Controller::on_key_notice(Time now, const Notice& notice) {
    BOWLINE_CHECK(notice.peer < peers_.size());
    KeyExchange& exchange = exchange_of(notice.peer);
    notice.kind == Notice::Kind::key_used ? exchange.on_used(now, notice.number) : exchange.on_worn(now, notice.number);
    service(now, notice.peer);
}

void Controller::on_unproven(Time now, const Notice& notice) {
    Frame frame;
    if (stopping_ || !parse_ours(notice, frame)) return;
    const std::optional<KeyMessage> message = KeyMessage::decode(frame.payload);
    if (message) {
        find_sender_by_key(now, frame, *message);
    } else if (wire::is_envelope(frame.payload)) {
        find_sender_by_number(now, frame, wire::nonce_of(frame.payload).session.peer);
    }
    const PeerIndex index = frame.sender;
    if (index == dataplane::kNoPeer) {
        counters_.add(Counter::key_unknown_address);
        if (!message || is_expected(now, {}, frame.src_ip) || discovers_) return;
        return warn(
            now,
            fmt::format(
                "a node asks for keys from {}, which is the address of no configured peer; it is "
                "not answered{}",
                wire::UdpAddress{frame.src_ip, frame.src_port}.to_string(local_.udp_port),
                is_translated(message->max_packet == KeyMessage::kAdvertises)
                    ? ". It is not recognized by its key either: check the names, the keys and `security` on both nodes"
                    : ""));
    }
    if (message) return on_key_message(now, index, frame, *message);
    if (wire::is_envelope(frame.payload)) {
        const std::optional<KeyMessage> lost = exchange_of(index).disown(wire::nonce_of(frame.payload).session.id);
        if (lost && may_complain(now, index)) send_key_message(index, *lost, Route::back_from(frame));
    } else if (const wire::Decoded<wire::Segment> plain = wire::decode(frame.payload); !plain) {
        counters_.add(plain.error());
    } else if (plain->header.type == wire::Type::hello) {
        on_key_message(now, index, frame, {.type = KeyMessage::Type::init, .level = Security::none});
    }
}

/// The rate limit of LOST and REFUSAL. A stranger can use it up, so a secured node keeps it apart from that of RESET.
bool Controller::may_complain(Time now, PeerIndex index) {
    const bool may = (is_secured() ? keys_->peers[index]->complaints : peers_[index].resets).try_take(now);
    if (!may) counters_.add(Counter::key_rate_limited);
    return may;
}

void Controller::on_key_message(Time now, PeerIndex index, const Frame& frame, const KeyMessage& message) {
    using Verdict = KeyExchange::Verdict;
    KeyExchange::Outcome outcome{message.level == Security::none ? Verdict::stale : Verdict::other_level};
    if (is_secured()) outcome = exchange_of(index).on_message(now, message);
    switch (outcome.verdict) {
        case Verdict::taken:
            link_->on_key_message(now, index, Route::back_from(frame));
            if (message.type == KeyMessage::Type::init) {
                return send_response(now, index, Route::back_from(frame), *outcome.reply, message.wants_hello);
            }
            if (message.type == KeyMessage::Type::response) read_first_packet(now, index, frame);
            service(now, index);
            break;
        case Verdict::stale:
            counters_.add(Counter::key_stale);
            break;
        case Verdict::too_often:
            counters_.add(Counter::key_rate_limited);
            break;
        case Verdict::other_level:
        case Verdict::no_key:
        case Verdict::wrong_key:
            log_refusal(now, index, outcome.verdict, message.level);
            if (message.type == KeyMessage::Type::init && may_complain(now, index)) {
                outcome.reply = KeyMessage{.type = KeyMessage::Type::refusal, .level = settings_.security};
            }
            break;
    }
    if (outcome.reply) send_key_message(index, *outcome.reply, Route::back_from(frame));
}

/// If either side needs an association, a HELLO goes in the same datagram, which saves a message.
void Controller::send_response(Time now, PeerIndex index, const Route& route, const KeyMessage& response,
                               bool wants_hello) {
    Peer& peer = peers_[index];
    protocol::Handshake::Outgoing hello;
    const bool greets =
        (wants_hello || peer.handshake.greeting()) && reaches(index) && peer.handshake.greet_now(now, hello);
    service(now, index);  // the worker must have the keys before anybody uses them
    if (!greets) return send_key_message(index, response, route);
    counters_.add(Counter::key_messages_sent);
    counters_.add(Counter::hello_sent);
    transmit(make_response_frame(response, hello.hello, exchange_of(index).candidate_place(),
                                 endpoints_to(addresses_.of(index), route), index));
}

/// The HELLO behind a RESPONSE passed the worker before there were keys for it.
void Controller::read_first_packet(Time now, PeerIndex index, Frame frame) {
    const protocol::ByteView envelope = wire::skip_key_message(frame.payload);
    if (envelope.empty()) return;
    const std::optional<std::vector<std::byte>> packet = exchange_of(index).open_first(envelope);
    if (!packet) return counters_.add(Counter::key_forged_hello);
    if (!protocol::mutated("r11_greets_twice")) peers_[index].handshake.give_way(now);
    frame.payload = *packet;
    on_greeting(now, frame);
}

void Controller::log_refusal(Time now, PeerIndex index, KeyExchange::Verdict verdict, Security theirs) {
    const Peer& peer = peers_[index];
    std::string why;
    if (verdict == KeyExchange::Verdict::other_level) {
        counters_.add(Counter::key_other_level);
        why = fmt::format("it has security = {} and this node {}; both need the same", word_of(theirs),
                          word_of(settings_.security));
    } else if (verdict == KeyExchange::Verdict::no_key) {
        counters_.add(Counter::key_refused);
        why = keys_->trust.objection_to(peer.name(), keys_->peers[index]->listed);
        if (why.empty())
            why = "this node has no usable public key for it; give it a key, and name its public half here";
    } else {
        counters_.add(Counter::key_refused);
        why = fmt::format(
            "keys or names do not match. Its public key must be {}, and it must know this node as '{}' "
            "with {}; `bowline key show` prints a node's public key",
            protocol::to_hex(exchange_of(index).peer_key()->bytes), local_.name.view(),
            protocol::to_hex(keys_->terms.key.public_key().bytes));
    }
    warn(now, fmt::format("{} is refused: {}", who(index), why));
}

}  // namespace bowline::control
