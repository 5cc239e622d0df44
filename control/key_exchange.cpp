#include "control/key_exchange.hpp"

#include <algorithm>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/handshake.hpp"
#include "protocol/mutant.hpp"
#include "protocol/security/open_envelope.hpp"

namespace bowline::control {

namespace wire = protocol::wire;
using protocol::Duration;
using protocol::Handshake;
using protocol::KeyMessage;
using protocol::NoiseKk;
using protocol::SessionName;
using protocol::Time;

namespace {

/// How long a session outlives its time for renewal, if that fails.
constexpr Duration kRenewalGrace = Duration::s(600);

/// The payload of both Noise messages: the sender's name for the session.
using NoisePayload = std::array<std::byte, sizeof(KeyMessage::body) - NoiseKk::kOverheadBytes>;

NoisePayload payload_of(SessionName name) {
    NoisePayload payload{};
    wire::store_le32(payload.data(), name.id);
    wire::store_le16(&payload[4], name.peer);
    return payload;
}

SessionName session_in(const NoisePayload& payload) {
    return {.id = wire::load_le32(payload.data()), .peer = wire::load_le16(&payload[4])};
}

}  // namespace

KeyExchange::KeyExchange(const KeyTerms& terms, std::string peer_name, std::uint16_t index)
    : terms_(terms), peer_name_(std::move(peer_name)), index_(index) {}

// — static keys —

void KeyExchange::set_peer_key(Time now, const std::optional<protocol::PublicKey>& key) {
    if (key == peer_key_) return;
    peer_key_ = key;
    on_own_key_changed(now);
    drop(previous_);
    drop(current_);
    renew_at_ = Time::never();
    if (!key) end_initiation();
}

void KeyExchange::on_own_key_changed(Time now) {
    const bool is_needed = is_wanted() || has_session();
    mac_.reset();
    mac_is_derived_ = false;
    drop(candidate_);
    end_initiation();
    if (is_needed) want(now);
}

void KeyExchange::on_clock_jump(Time now) {
    const bool is_needed = is_wanted() || has_session();
    // An unanswered INIT goes too: a recording of its RESPONSE would give the copy's keys again.
    drop(candidate_);
    end_initiation();
    if (has_session() && !protocol::mutated("r11_sends_after_jump")) {
        drop(previous_);
        previous_ = std::exchange(current_, kNowhere);
        retire_at_ = now + kOverlap;
        renew_at_ = Time::never();
        halt_due_ = true;
    }
    if (is_needed) want(now);
}

/// On first use, so that thousands of peers do not hold up a start or a reload. False without a usable key.
bool KeyExchange::derive_mac() {
    if (!std::exchange(mac_is_derived_, true) && peer_key_) {
        mac_ = protocol::PairMac::make(terms_.name, terms_.key, peer_name_, *peer_key_);
    }
    return mac_.has_value();
}

KeyMessage KeyExchange::sign(KeyMessage message) const {
    message.level = terms_.level;
    message.max_packet = terms_.max_packet;
    mac_->sign(message);
    return message;
}

/// The prologue binds the session to the level and to both names.
NoiseKk KeyExchange::begin_noise(NoiseKk::Role role) const {
    const bool is_ours = role == NoiseKk::Role::initiator;
    const std::string prologue = "Bowline 1 " + std::string(word_of(terms_.level)) + ' ' +
                                 (is_ours ? terms_.name + ' ' + peer_name_ : peer_name_ + ' ' + terms_.name);
    return {role, protocol::view_of(prologue), terms_.key, *peer_key_};
}

// — initiating —

void KeyExchange::want(Time now) {
    if (!is_wanted()) init_at_ = now;
}

void KeyExchange::hasten(Time now) {
    inits_sent_ = 0;
    if (!init_at_.is_never()) init_at_ = now;
}

std::optional<KeyMessage> KeyExchange::poll_init(Time now, bool wants_hello) {
    if (!std::exchange(init_due_, false)) return std::nullopt;
    const Duration wait =
        std::min(Handshake::kRetryMin * (std::int64_t{1} << std::min(inits_sent_++, 10U)), Handshake::kRetryMax);
    init_at_ = now + wait + wait * static_cast<std::int64_t>(draw() % 256) / 1024;
    if (!derive_mac()) return std::nullopt;
    if (!initiation_) {
        Initiation next{begin_noise(NoiseKk::Role::initiator),
                        {.type = KeyMessage::Type::init, .session = fresh_id(), .stamp = ++own_stamp_}};
        if (!next.noise.write(protocol::PrivateKey::generate(terms_.entropy),
                              payload_of({next.message.session, index_}), next.message.body)) {
            return std::nullopt;
        }
        initiation_ = std::move(next);
    }
    initiation_->message.wants_hello = wants_hello;
    return sign(initiation_->message);
}

void KeyExchange::end_initiation() {
    initiation_.reset();
    init_due_ = false;
    init_at_ = Time::never();
    inits_sent_ = 0;
}

KeyExchange::Outcome KeyExchange::on_retry(const KeyMessage& retry) {
    if (!initiation_ || retry.session != initiation_->message.session ||
        wire::load_le64(retry.body.data()) != initiation_->message.ticket) {
        return {Verdict::stale};
    }
    initiation_->message.ticket = retry.ticket;
    return {Verdict::taken, sign(initiation_->message)};
}

KeyExchange::Outcome KeyExchange::on_response(Time now, const KeyMessage& response) {
    if (!initiation_ || response.session != initiation_->message.session) return {Verdict::stale};
    if (!work_.try_take(now)) return {Verdict::too_often};
    NoiseKk noise = initiation_->noise;
    NoisePayload payload{};
    if (!noise.read(response.body, payload)) return {Verdict::wrong_key};
    add_candidate(noise, response.session, session_in(payload));
    promote(now, NoiseKk::Role::initiator);
    if (!protocol::mutated("r11_stamp_forgotten")) peer_stamp_ = std::max(peer_stamp_, response.stamp);
    return {};
}

std::optional<std::vector<std::byte>> KeyExchange::open_first(protocol::ByteView envelope) {
    BOWLINE_CHECK(has_session() && changed_[current_]);  // poll_change() wipes the keys
    protocol::SessionKeys& keys = sessions_[current_];
    std::optional<std::vector<std::byte>> packet = protocol::open_envelope(keys.receiving, terms_.level, envelope);
    if (!packet || wire::nonce_of(envelope).counter != 0) return std::nullopt;
    keys.first_is_read = true;
    return packet;
}

// — responding —

KeyExchange::Outcome KeyExchange::on_message(Time now, const KeyMessage& message) {
    if (message.level != terms_.level) return {Verdict::other_level};
    if (!derive_mac()) return {Verdict::no_key};
    if (!mac_->verifies(message)) return {Verdict::wrong_key};
    switch (message.type) {
        case KeyMessage::Type::init:
            return on_init(now, message);
        case KeyMessage::Type::response:
            return on_response(now, message);
        case KeyMessage::Type::retry:
            return on_retry(message);
        case KeyMessage::Type::lost:
            if (!has_session() || message.session != sessions_[current_].remote.id) break;
            // A candidate is probably the restarted peer's new session, so it gets time to prove itself.
            want(candidate_ == kNowhere ? now : now + Handshake::kHold);
            return {};
        case KeyMessage::Type::refusal:
            break;
    }
    return {Verdict::stale};
}

KeyExchange::Outcome KeyExchange::on_init(Time now, const KeyMessage& init) {
    // These replies have no rate limit, which replays could use up at the real peer's expense.
    if (candidate_ != kNowhere && init.session == response_.session) return {Verdict::stale, response_};
    // Until a session has proved one stamp to be recent, a recording could offer ever higher ones.
    const bool is_newer = sessions_made_ > 0 && init.stamp > peer_stamp_;
    if (!is_newer && init.ticket != ticket_ && !protocol::mutated("r11_replayed_init_taken")) {
        KeyMessage retry{.type = KeyMessage::Type::retry, .session = init.session, .ticket = ticket_};
        wire::store_le64(retry.body.data(), init.ticket);
        return {Verdict::stale, sign(retry)};
    }
    if (initiation_ && terms_.name < peer_name_) return {Verdict::stale, sign(initiation_->message)};
    if (!work_.try_take(now)) return {Verdict::too_often};
    return respond(now, init);
}

KeyExchange::Outcome KeyExchange::respond(Time now, const KeyMessage& init) {
    NoiseKk noise = begin_noise(NoiseKk::Role::responder);
    NoisePayload payload{};
    KeyMessage response{.type = KeyMessage::Type::response, .session = init.session, .stamp = own_stamp_};
    const std::uint32_t id = fresh_id();
    if (!noise.read(init.body, payload) ||
        !noise.write(protocol::PrivateKey::generate(terms_.entropy), payload_of({id, index_}), response.body)) {
        return {Verdict::wrong_key};
    }
    add_candidate(noise, id, session_in(payload));
    response_ = sign(response);
    peer_stamp_ = std::max(peer_stamp_, init.stamp);
    if (is_wanted() || (init.wants_hello && !has_session())) {
        // Ours yields, and starts again if the peer's comes to nothing.
        end_initiation();
        init_at_ = now + Handshake::kHold;
    }
    return {Verdict::taken, response_};
}

std::optional<KeyMessage> KeyExchange::disown(std::uint32_t local_id) {
    if (knows(local_id) || !derive_mac()) return std::nullopt;
    return sign({.type = KeyMessage::Type::lost, .session = local_id});
}

// — sessions —

std::uint64_t KeyExchange::draw() const {
    std::array<std::byte, 8> bytes{};
    terms_.entropy(bytes);
    return wire::load_le64(bytes.data());
}

bool KeyExchange::knows(std::uint32_t local_id) const {
    return (initiation_ && initiation_->message.session == local_id) ||
           std::ranges::count(sessions_, local_id, &protocol::SessionKeys::local_id) != 0;
}

std::uint32_t KeyExchange::fresh_id() const {
    for (;;) {
        const auto id = static_cast<std::uint32_t>(draw());
        if (id != 0 && !knows(id)) return id;
    }
}

void KeyExchange::add_candidate(const NoiseKk& noise, std::uint32_t local_id, SessionName remote) {
    drop(candidate_);
    candidate_ = 0;
    while (candidate_ == previous_ || candidate_ == current_) ++candidate_;
    protocol::SessionKeys& keys = sessions_[candidate_];
    keys.local_id = local_id;
    keys.remote = remote;
    noise.split(keys.sending, keys.receiving);
    changed_[candidate_] = true;
    ticket_ = draw() | 1U;
}

void KeyExchange::promote(Time now, NoiseKk::Role role) {
    is_initiator_ = role == NoiseKk::Role::initiator;
    if (has_session()) {
        drop(previous_);
        previous_ = current_;
    }
    current_ = std::exchange(candidate_, kNowhere);
    switch_due_ = true;
    ++sessions_made_;
    retire_at_ = protocol::mutated("r11_old_key_kept") ? Time::never() : now + kOverlap;
    // The responder renews later than the initiator, so that they do not both start.
    renew_at_ = now + (is_initiator_ ? terms_.rekey_after : terms_.rekey_after * 9 / 8);
    expire_at_ = renew_at_ + kRenewalGrace;
    end_initiation();
}

void KeyExchange::drop(std::size_t& place) {
    if (place == kNowhere) return;
    protocol::wipe(sessions_[place]);
    changed_[std::exchange(place, kNowhere)] = true;
}

void KeyExchange::on_used(Time now, std::uint32_t local_id) {
    if (candidate_ != kNowhere && sessions_[candidate_].local_id == local_id) promote(now, NoiseKk::Role::responder);
}

void KeyExchange::on_worn(Time now, std::uint32_t local_id) {
    if (has_session() && sessions_[current_].local_id == local_id) want(now);
}

bool KeyExchange::poll_change(std::size_t& place, protocol::SessionKeys& keys) {
    for (place = 0; place < changed_.size(); ++place) {
        if (!std::exchange(changed_[place], false)) continue;
        keys = sessions_[place];
        protocol::wipe(sessions_[place].sending);
        protocol::wipe(sessions_[place].receiving);
        return true;
    }
    return false;
}

std::optional<std::size_t> KeyExchange::poll_switch() {
    return std::exchange(switch_due_, false) && has_session() ? std::optional(current_) : std::nullopt;
}

// — time —

void KeyExchange::on_deadline(Time now) {
    if (retire_at_ <= now) drop(previous_);
    if (expire_at_ <= now) drop(current_);
    if (renew_at_ <= now) {
        renew_at_ = Time::never();
        want(now);
    }
    if (init_at_ <= now) {
        init_at_ = Time::never();
        init_due_ = true;
    }
}

Time KeyExchange::next_deadline() const {
    return std::min({init_at_, renew_at_, has_session() ? expire_at_ : Time::never(),
                     previous_ != kNowhere ? retire_at_ : Time::never()});
}

void KeyExchange::check_invariants() const {
    const std::array roles = {previous_, current_, candidate_};
    for (std::size_t place = 0; place < sessions_.size(); ++place) {
        BOWLINE_CHECK(std::ranges::count(roles, place) == (sessions_[place].local_id != 0 ? 1 : 0));
    }
    BOWLINE_CHECK(!initiation_ || (is_wanted() && mac_));
    BOWLINE_CHECK(!has_session() || (peer_key_ && (is_wanted() || !renew_at_.is_never())));
}

}  // namespace bowline::control
