#include "protocol/handshake.hpp"

#include <algorithm>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::protocol {

Handshake::Handshake(const OwnTerms& own, const wire::NodeName& peer_name, std::uint16_t slot_base, Random& random)
    : own_(&own),
      random_(&random),
      peer_name_(peer_name),
      slot_base_(slot_base),
      last_slot_(static_cast<std::uint16_t>(slot_base + 1)) {
    BOWLINE_CHECK(!own.name.view().empty() && !peer_name.view().empty());
    BOWLINE_CHECK(!(own.name == peer_name));
    BOWLINE_CHECK(slot_base % 2 == 0 && own.max_packet >= kPacketBytesMin);
}

Handshake::History Handshake::history() const {
    return {.incarnation = verified_incarnation_.value_or(0),
            .nonce = verified_nonce_,
            .dead = dead_,
            .nonce_count = nonce_count_,
            .dead_count = dead_count_,
            .has_met = verified_incarnation_.has_value(),
            .has_returned = has_returned_};
}

void Handshake::restore(const History& history) {
    if (history.has_met) verified_incarnation_ = history.incarnation;
    verified_nonce_ = history.nonce;
    dead_ = history.dead;
    nonce_count_ = history.nonce_count;
    dead_count_ = history.dead_count;
    has_returned_ = history.has_returned;
}

// — fresh numbers —

std::uint64_t Handshake::fresh_nonce() {
    // The count starts at 1, so no nonce is 0.
    ++nonce_count_;
    return (std::uint64_t{nonce_count_} << 32U) | (random_->next() & 0xFFFF'FFFFU);
}

std::uint32_t Handshake::fresh_tag() {
    for (;;) {
        const auto tag = static_cast<std::uint32_t>(random_->next());
        const bool taken =
            tag == 0 || (live_ && live_->local_tag == tag) || (greeting_.active && greeting_.tag == tag) ||
            (candidate_ && candidate_->agreement.local_tag == tag) || (superseded_ && superseded_->local_tag == tag);
        if (!taken) return tag;
    }
}

std::uint16_t Handshake::free_slot() const {
    // Alternate slots even when no association is in use, so that late packets for the previous one cannot match a tag.
    return static_cast<std::uint16_t>(slot_base_ + (last_slot_ == slot_base_ ? 1 : 0));
}

Duration Handshake::retry_after(std::uint32_t sent) {
    const Duration first = std::clamp(rtt_ * 2, kRetryMin, kRetryMax);
    constexpr std::uint32_t doublings_max = 10;  // enough to take kRetryMin past kRetryMax
    const std::uint32_t doublings = std::min(sent > 0 ? sent - 1 : 0, doublings_max);
    const Duration interval = std::min(first * (std::int64_t{1} << doublings), kRetryMax);
    // Jitter adds up to a quarter, so that nodes waiting for the same event do not retry in lockstep. It never shortens
    // the interval, so the spacing of kRetryMax is guaranteed.
    const auto jitter = static_cast<std::int64_t>(random_->below(static_cast<std::uint64_t>(interval.ns()) / 4 + 1));
    return interval + Duration::ns(jitter);
}

wire::Hello Handshake::own_hello(std::uint64_t nonce, std::uint32_t tag, bool greets_returned) const {
    wire::Hello hello;
    hello.features = wire::kFeatures;
    if (greets_returned && !mutated("r8_return_untold")) hello.features |= wire::kGreetsReturned;
    if (own_->advertises) hello.features |= wire::kAdvertises;
    if (own_->takes_padding) hello.features |= wire::kFeaturePadding;
    hello.incarnation = own_->incarnation;
    hello.nonce = nonce;
    hello.tag = tag;
    hello.slot = free_slot();
    hello.max_packet = own_->max_packet;
    hello.ack_delay_us = own_->ack_delay_us;
    hello.message_max = own_->message_max;
    hello.from = own_->name;
    hello.to = peer_name_;
    return hello;
}

// — greeting —

void Handshake::renew_greeting() {
    greeting_.renew = false;
    greeting_.greets_returned = greeting_.greets_returned || has_returned_;
    greeting_.nonce = fresh_nonce();
    greeting_.tag = fresh_tag();
    greeting_.sent = 0;
}

void Handshake::greet_after(Time now, Duration delay) {
    if (stopped_) return;
    Time at = now + delay;
    // We are already answering the peer's HELLO, which probably yields the association the caller wants.
    if (candidate_) at = std::max(at, candidate_->begun + kHold);
    if (greeting_.active) {
        if (at <= now) hasten(now, kHastenAfter);
        return;
    }
    greeting_ = Greeting{};
    renew_greeting();
    greeting_.active = true;
    if (at <= now) {
        hello_due_ = true;
    } else {
        greeting_.next_at = at;
    }
}

/// Retransmits the HELLO as soon as `not_within` has passed since the last one.
void Handshake::hasten(Time now, Duration not_within) {
    if (hello_due_) return;
    const Time at = greeting_.sent == 0 ? now : greeting_.last_sent + not_within;
    if (at > now) {
        greeting_.next_at = earlier(greeting_.next_at, at);
        return;
    }
    hello_due_ = true;
    greeting_.next_at = Time::never();
}

void Handshake::give_way(Time now) {
    if (!hello_due_ || greeting_.sent > 0) return;
    hello_due_ = false;
    greeting_.next_at = now;
}

bool Handshake::keeps_greeting() const {
    // A HELLO that is only scheduled is no reason to keep the peer waiting.
    const bool has_begun = greeting_.sent > 0 || hello_due_;
    return greeting_.active && has_begun && own_->name.view() < peer_name_.view();
}

// — what arrives —

void Handshake::on_reset(Time now) {
    greet(now);
    // Data is waiting, so the first retry need not wait for the timer. An earlier RESET may have crossed the answer.
    const Duration overdue = std::max(rtt_ * 2, Duration::us(500));
    if (candidate_ && candidate_->sent == 1 && now - candidate_->begun >= overdue && !mutated("r8_reset_waits")) {
        candidate_->next_at = earlier(candidate_->next_at, now);
    }
}

bool Handshake::is_dead(std::uint64_t incarnation) const {
    const auto end = dead_.begin() + dead_count_;
    return std::find(dead_.begin(), end, incarnation) != end;
}

/// Whether we may have dropped this process's stream for that of a successor.
bool Handshake::was_replaced(const wire::HelloTerms& peer) const {
    if (peer.incarnation == verified_incarnation_) return has_returned_;
    // After many successors the list has lost the oldest incarnations. Any stream that is not new may be one of theirs.
    return is_dead(peer.incarnation) || (dead_count_ == kDeadRemembered && (peer.memory_flags & wire::kStreamNew) == 0);
}

HandshakeRefusal Handshake::check_hello(const wire::Hello& hello) const {
    if (stopped_) return HandshakeRefusal::stopped;
    if (hello.from == own_->name) return HandshakeRefusal::own_name;
    if (!(hello.from == peer_name_) || !(hello.to == own_->name)) return HandshakeRefusal::wrong_name;
    if (hello.tag == 0 || hello.nonce == 0 || hello.max_packet < kPacketBytesMin) {
        return HandshakeRefusal::bad_parameters;
    }
    const bool may_return = is_peer_gone_ && !mutated("r8_never_returns");
    if (is_dead(hello.incarnation) && !may_return) return HandshakeRefusal::dead_incarnation;
    return HandshakeRefusal::none;
}

/// Checks whether a HELLO other than the candidate's may start a new candidate.
HandshakeRefusal Handshake::check_history(Time now, const wire::Hello& hello) const {
    if (hello.incarnation == verified_incarnation_ && hello.nonce <= verified_nonce_) {
        return hello.nonce == verified_nonce_ ? HandshakeRefusal::duplicate : HandshakeRefusal::old_nonce;
    }
    if (!candidate_) return HandshakeRefusal::none;
    const wire::HelloTerms& held = candidate_->agreement.peer;
    if (hello.incarnation == held.incarnation) {
        return hello.nonce < held.nonce ? HandshakeRefusal::old_nonce : HandshakeRefusal::none;
    }
    // We cannot tell which incarnation is stale, so the first gets kHold to prove it is alive. If the second is alive,
    // it retransmits.
    return now - candidate_->begun < kHold ? HandshakeRefusal::other_incarnation : HandshakeRefusal::none;
}

HandshakeRefusal Handshake::on_hello(Time now, const wire::Hello& hello) {
    if (const HandshakeRefusal refusal = check_hello(hello); refusal != HandshakeRefusal::none) return refusal;
    if (candidate_ && candidate_->agreement.peer.incarnation == hello.incarnation &&
        candidate_->agreement.peer.nonce == hello.nonce) {
        // The peer has not received our HELLO_ACK. Resend the same one, so that either copy works.
        candidate_->expires = now + kHalfOpen;
        answer_due_ = true;
        return HandshakeRefusal::none;
    }
    if (const HandshakeRefusal refusal = check_history(now, hello); refusal != HandshakeRefusal::none) return refusal;
    if (keeps_greeting()) {
        // Our HELLO may have been lost, leaving the peer waiting.
        hasten(now, kRetryMin);
        return HandshakeRefusal::simultaneous;
    }
    begin_candidate(now, hello);
    return HandshakeRefusal::none;
}

void Handshake::begin_candidate(Time now, const wire::Hello& hello) {
    superseded_.reset();
    // If the worker already has the previous candidate, it may have just confirmed it.
    if (candidate_ && !expect_due_) superseded_ = candidate_->agreement;
    if (greeting_.active) {
        // Our HELLO yields. A reply to it still counts, but a retransmission needs a new nonce so that it does not look
        // older than this HELLO_ACK.
        greeting_.renew = true;
        greeting_.next_at = now + kHold;
        hello_due_ = false;
    }
    Candidate candidate;
    candidate.agreement.local_slot = free_slot();
    candidate.agreement.local_tag = fresh_tag();
    candidate.agreement.local_nonce = fresh_nonce();
    candidate.agreement.peer = static_cast<const wire::HelloTerms&>(hello);  // without the names
    candidate.begun = now;
    candidate.expires = now + kHalfOpen;
    candidate_ = candidate;
    expect_due_ = true;
    answer_due_ = true;
}

HandshakeRefusal Handshake::on_hello_ack(Time now, const wire::Hello& hello) {
    if (const HandshakeRefusal refusal = check_hello(hello); refusal != HandshakeRefusal::none) return refusal;
    if (greeting_.active && greeting_.sent > 0 && hello.echo_nonce == greeting_.nonce) {
        if (was_replaced(hello) && !greeting_.greets_returned) {
            // Our HELLO did not tell this process that its stream was dropped, so a new HELLO has to.
            greeting_.greets_returned = greeting_.renew = true;
            greeting_.sent = 0;
            hasten(now, Duration());
            return HandshakeRefusal::dead_incarnation;
        }
        Agreement agreement;
        agreement.local_slot = free_slot();
        agreement.local_tag = greeting_.tag;
        agreement.local_nonce = greeting_.nonce;
        agreement.initiator = true;
        // Karn (RFC 6298 §3): the reply to a retransmitted HELLO is ambiguous.
        if (greeting_.sent == 1) agreement.rtt = std::max(now - greeting_.last_sent, Duration::ns(1));
        agreement.peer = static_cast<const wire::HelloTerms&>(hello);
        drop_candidate();
        settle(agreement);
        associate_due_ = true;
        done_due_ = true;
        return HandshakeRefusal::none;
    }
    const bool repeated = live_ && live_->initiator && hello.echo_nonce == live_->local_nonce &&
                          hello.nonce == live_->peer.nonce && hello.incarnation == live_->peer.incarnation;
    if (!repeated) return HandshakeRefusal::wrong_nonce;
    // The peer has not received our HELLO_DONE.
    done_due_ = true;
    return HandshakeRefusal::duplicate;
}

HandshakeRefusal Handshake::on_hello_done(Time now, std::uint32_t tag, const wire::HelloDone& done) {
    const auto is_for = [&](const Agreement& agreement) {
        return agreement.local_tag == tag && agreement.local_nonce == done.echo_nonce &&
               agreement.peer.nonce == done.nonce;
    };
    if (live_ && is_for(*live_)) return HandshakeRefusal::duplicate;
    if (!candidate_ || !is_for(candidate_->agreement)) return HandshakeRefusal::wrong_nonce;
    return on_confirmed(now, tag);
}

HandshakeRefusal Handshake::on_confirmed(Time /*now*/, std::uint32_t local_tag) {
    if (live_ && live_->local_tag == local_tag) return HandshakeRefusal::duplicate;
    if (candidate_ && candidate_->agreement.local_tag == local_tag) {
        settle(Agreement(candidate_->agreement));
        return HandshakeRefusal::none;
    }
    if (!superseded_ || superseded_->local_tag != local_tag) return HandshakeRefusal::stale_confirmation;
    // The worker confirmed the old candidate before it learned of the replacement. They share a slot, so drop the new
    // one; if the peer still wants it, it resends its HELLO.
    const Agreement agreement = *superseded_;
    drop_candidate();
    settle(agreement);
    return HandshakeRefusal::none;
}

void Handshake::drop_candidate() {
    if (!candidate_) return;
    if (!expect_due_) cancel_due_ = true;
    expect_due_ = false;
    answer_due_ = false;
    candidate_.reset();
    superseded_.reset();
}

/// Puts the agreement into use and cancels any other handshake in progress.
void Handshake::settle(const Agreement& agreement) {
    if (verified_incarnation_ != agreement.peer.incarnation) {
        has_returned_ = was_replaced(agreement.peer);
        dead_count_ = static_cast<std::uint8_t>(
            std::remove(dead_.begin(), dead_.begin() + dead_count_, agreement.peer.incarnation) - dead_.begin());
        if (verified_incarnation_) {
            std::copy_backward(dead_.begin(), dead_.end() - 1, dead_.end());
            dead_.front() = *verified_incarnation_;
            if (dead_count_ < kDeadRemembered) ++dead_count_;
        }
        verified_incarnation_ = agreement.peer.incarnation;
        verified_nonce_ = 0;
    }
    verified_nonce_ = std::max(verified_nonce_, agreement.peer.nonce);
    if (agreement.rtt.ns() > 0) rtt_ = agreement.rtt;
    live_ = agreement;
    last_slot_ = agreement.local_slot;
    greeting_ = Greeting{};
    candidate_.reset();
    superseded_.reset();
    hello_due_ = false;
    answer_due_ = false;
    expect_due_ = false;
    done_due_ = false;
}

void Handshake::on_dissociated() {
    live_.reset();
    drop_candidate();
    associate_due_ = false;
    done_due_ = false;
}

void Handshake::on_forgotten() {
    on_dissociated();
    greeting_ = Greeting{};
    hello_due_ = false;
}

void Handshake::stop() {
    stopped_ = true;
    if (!live_ || mutated("r8_stop_half_open")) drop_candidate();
    greeting_ = Greeting{};
    hello_due_ = false;
    done_due_ = false;
}

// — time —

void Handshake::on_deadline(Time now) {
    if (candidate_ && candidate_->expires <= now) {
        drop_candidate();
    } else if (candidate_ && candidate_->next_at <= now) {
        candidate_->next_at = Time::never();
        answer_due_ = true;
    }
    if (greeting_.active && greeting_.next_at <= now) {
        greeting_.next_at = Time::never();
        hello_due_ = true;
    }
}

Time Handshake::next_deadline() const {
    Time next = greeting_.active ? greeting_.next_at : Time::never();
    if (candidate_) next = earlier(next, earlier(candidate_->next_at, candidate_->expires));
    return next;
}

// — output —

bool Handshake::poll_action(Action& action) {
    if (cancel_due_) {
        cancel_due_ = false;
        action = {.kind = Action::Kind::cancel, .agreement = {}};
        return true;
    }
    if (associate_due_) {
        associate_due_ = false;
        action = {.kind = Action::Kind::associate, .agreement = *live_};
        return true;
    }
    if (expect_due_) {
        expect_due_ = false;
        action = {.kind = Action::Kind::expect, .agreement = candidate_->agreement};
        return true;
    }
    return false;
}

bool Handshake::poll_transmit(Time now, Outgoing& out) {
    // Finishing a handshake takes priority over starting another.
    if (done_due_) {
        take_done(out);
        return true;
    }
    if (answer_due_) {
        take_answer(now, out);
        return true;
    }
    if (hello_due_) {
        take_hello(now, out);
        return true;
    }
    return false;
}

bool Handshake::greet_now(Time now, Outgoing& out) {
    if (stopped_ || candidate_) return false;
    greet(now);
    take_hello(now, out);
    return true;
}

void Handshake::take_done(Outgoing& out) {
    done_due_ = false;
    out = {.type = wire::Type::hello_done,
           .slot = live_->peer.slot,
           .tag = live_->peer.tag,
           .hello = {},
           .done = {.nonce = live_->local_nonce, .echo_nonce = live_->peer.nonce}};
}

void Handshake::take_answer(Time now, Outgoing& out) {
    answer_due_ = false;
    ++candidate_->sent;
    candidate_->next_at = now + retry_after(candidate_->sent);
    const Agreement& agreement = candidate_->agreement;
    out = {.type = wire::Type::hello_ack,
           .slot = agreement.peer.slot,
           .tag = agreement.peer.tag,
           .hello = own_hello(agreement.local_nonce, agreement.local_tag, was_replaced(agreement.peer)),
           .done = {}};
    out.hello.echo_nonce = agreement.peer.nonce;
}

void Handshake::take_hello(Time now, Outgoing& out) {
    hello_due_ = false;
    if (greeting_.renew) renew_greeting();
    ++greeting_.sent;
    greeting_.last_sent = now;
    greeting_.next_at = now + retry_after(greeting_.sent);
    out = {.type = wire::Type::hello,
           .slot = 0,
           .tag = 0,
           .hello = own_hello(greeting_.nonce, greeting_.tag, greeting_.greets_returned),
           .done = {}};
}

void Handshake::check_invariants() const {
    const auto is_ours = [&](const Agreement& agreement) {
        return agreement.local_tag != 0 && agreement.peer.tag != 0 &&
               (agreement.local_slot == slot_base_ || agreement.local_slot == slot_base_ + 1);
    };
    if (live_) {
        BOWLINE_CHECK(is_ours(*live_) && last_slot_ == live_->local_slot);
        BOWLINE_CHECK(verified_incarnation_ == live_->peer.incarnation && verified_nonce_ >= live_->peer.nonce);
    }
    if (candidate_) {
        const Agreement& agreement = candidate_->agreement;
        BOWLINE_CHECK(is_ours(agreement) && agreement.local_slot != last_slot_);
        BOWLINE_CHECK(!live_ || agreement.local_tag != live_->local_tag);
        BOWLINE_CHECK(!greeting_.active || greeting_.tag != agreement.local_tag);
    }
    BOWLINE_CHECK(!greeting_.active || !live_ || greeting_.tag != live_->local_tag);
    BOWLINE_CHECK(!hello_due_ || greeting_.active);
    BOWLINE_CHECK(!answer_due_ || candidate_);
    BOWLINE_CHECK(!expect_due_ || candidate_);
    BOWLINE_CHECK(!done_due_ || (live_ && live_->initiator));
    BOWLINE_CHECK(!associate_due_ || live_);
    BOWLINE_CHECK(!superseded_ || candidate_);
    BOWLINE_CHECK(!verified_incarnation_ || !is_dead(*verified_incarnation_));
    // An open handshake always has a packet to send or a deadline.
    BOWLINE_CHECK(!greeting_.active || hello_due_ || !greeting_.next_at.is_never());
    BOWLINE_CHECK(!candidate_ || !candidate_->expires.is_never());
}

}  // namespace bowline::protocol
