#include "topics/replicas/fitness/link_watch.hpp"

#include <algorithm>
#include <bit>

namespace bowline::topics::replicas {
namespace {

using dataplane::topics::Mailbox;

/// On a busy machine, a process often waits for a part of this.
constexpr Duration kBetweenLooksMin = Duration::ms(50);
/// While messages flow. It is the time between heartbeats with the default settings.
constexpr Duration kBetweenLooksMax = Duration::us(62'500);
constexpr std::uint16_t kFastLooksMin = 3;
/// After so many, the route is taken to have become longer.
constexpr std::uint16_t kSlowLooksMax = 256;
/// Of the last 16.
constexpr int kBadLooksMin = 5;

/// A fifth. Retransmission hides a smaller share well enough, and a single loss says nothing about the share.
bool has_lost_many(Mailbox::Losses before, Mailbox::Losses now) {
    const std::int64_t lost = static_cast<std::int32_t>(now.lost - before.lost);
    return lost >= 2 && lost * 5 >= std::int64_t{now.sent - before.sent} && !protocol::mutated("r53_lossy_link_is_fit");
}

/// The longest time between two looks that shows a stream to be fast. With frequent heartbeats, a look waits for the
/// first one after kBetweenLooksMin, which may be later than kBetweenLooksMax.
Duration longest_between_looks(Duration heartbeat) {
    const std::int64_t heartbeats = (kBetweenLooksMin.ns() + heartbeat.ns() - 1) / heartbeat.ns();
    const bool counts = heartbeat < kBetweenLooksMax && !protocol::mutated("r53_rare_looks_are_blind");
    const Duration usual = counts ? std::max(kBetweenLooksMax, heartbeat * heartbeats) : kBetweenLooksMax;
    return usual + usual / 8;
}

}  // namespace

bool LinkWatch::Stream::is_late(const Mailbox& mailbox, bool is_soon) {
    const bool is_fast = mailbox.has_settled(looks[0].commands);
    slow_looks = static_cast<std::uint16_t>(is_fast ? 0 : std::min<int>(slow_looks + 1, kSlowLooksMax));
    if ((is_soon && fast_looks < kFastLooksMin) || slow_looks == kSlowLooksMax) {
        fast_looks = static_cast<std::uint16_t>(is_fast ? fast_looks + 1 : 0);
    }
    return (fast_looks == kFastLooksMin || protocol::mutated("r53_distant_is_late")) &&
           !mailbox.has_settled(looks[1].commands) && !protocol::mutated("r53_late_link_is_fit");
}

bool LinkWatch::serve(bool is_heartbeat) {
    const bool needs_own_timer = self_.interval() > kBetweenLooksMax && self_.leads() &&
                                 (self_.log().last() != last_message_ || self_.commit() != last_message_);
    if (needs_own_timer ? self_.now() < looked_at_ + kBetweenLooksMax
                        : !is_heartbeat || self_.now() < looked_at_ + kBetweenLooksMin) {
        self_.node().serve_by(needs_own_timer ? looked_at_ + kBetweenLooksMax : Time::never());
        return false;
    }
    Outbox& outbox = self_.node().outbox;
    std::size_t heard = 0;
    std::size_t bad = 0;
    for (const Other& other : set_.others()) {
        if (other.peer) {
            if (needs_own_timer && set_.is_heard(other) && outbox.backlog(*other.peer) == 0 &&
                !outbox.mailbox(*other.peer).is_on_host.load(std::memory_order_relaxed)) {
                outbox.send(*other.peer, protocol::topics::PingFrame());  // in place of a heartbeat's status
            }
            heard += set_.is_heard(other) ? 1U : 0U;
            bad += look_at(other) ? 1U : 0U;
        }
    }
    is_bad_ = bad >= 2 && bad * 2 > heard && !set_.is_observer();
    looked_at_ = self_.now();
    last_message_ = self_.log().last();
    self_.node().serve_by(needs_own_timer ? looked_at_ + kBetweenLooksMax : Time::never());
    return true;
}

bool LinkWatch::look_at(const Other& other) {
    const PeerIndex peer = *other.peer;
    const Outbox& outbox = self_.node().outbox;
    const Mailbox& mailbox = outbox.mailbox(peer);
    const Look look{mailbox.commands.pushed(), mailbox.losses()};
    auto stream = std::ranges::find(streams_, peer, &Stream::peer);
    if (stream == streams_.end()) {
        stream = streams_.insert(stream, {.peer = peer});
    }
    if (stream->generation != outbox.generation(peer) || mailbox.is_on_host.load(std::memory_order_relaxed)) {
        *stream = {.peer = peer, .generation = outbox.generation(peer)};
    } else if (set_.is_heard(other)) {
        // One whose program does not poll acknowledges late over any link.
        const Time due = earlier(looked_at_, self_.now() - std::min(self_.interval(), kBetweenLooksMax * 4));
        const bool is_running = other.heard_at > due && outbox.busy_at(peer) + self_.failover_after() < self_.now();
        const bool is_soon = self_.now() < looked_at_ + longest_between_looks(self_.interval());
        const bool is_bad =
            (stream->is_late(mailbox, is_soon) && is_running) || has_lost_many(stream->looks[1].losses, look.losses);
        stream->bad = static_cast<std::uint16_t>(stream->bad * 2 + (is_bad ? 1 : 0));
    }
    stream->looks = {look, stream->looks[0]};
    // The losses themselves often silence the other for a while, so that only interrupts the count.
    return set_.is_heard(other) && std::popcount(stream->bad) >= kBadLooksMin;
}

}  // namespace bowline::topics::replicas
