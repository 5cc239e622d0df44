#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

#include "dataplane/deadline_wheel.hpp"
#include "dataplane/log/channel.hpp"
#include "dataplane/message_ages.hpp"
#include "dataplane/worker/context.hpp"
#include "dataplane/worker/peer_table.hpp"
#include "dataplane/worker/window_lender.hpp"

namespace bowline::dataplane {

/// For control, which expires idle connections and watches for stalls.
template <typename S>
void publish_progress(const S& stream, bool is_settled) {
    PeerActivity& activity = *stream.activity;
    if constexpr (S::kIsTopics) {
        activity.oldest_topic_packet.store(is_settled ? 0 : stream.send.window().una().value(),
                                           std::memory_order_relaxed);
    } else {
        activity.data_packets.store(stream.send.counters().packets + stream.receive.counters().packets,
                                    std::memory_order_relaxed);
        activity.acknowledged.store(stream.send.acknowledged_message(), std::memory_order_relaxed);
        activity.settled.store(is_settled, std::memory_order_relaxed);
    }
}

template <typename S>
void publish_progress(const S& stream) {
    if constexpr (S::kIsTopics) {
        publish_progress(stream, stream.send.drained());
    } else {
        publish_progress(stream, stream.send.drained() && !stream.open.has_frames() && !stream.large.active() &&
                                     !stream.inbox_waiting);
    }
}

/// Each stream has one timer, for the earliest of its deadlines. This class computes that deadline and keeps the
/// timers. StreamSender acts on those that expire.
class Timers {
public:
    Timers(WorkerContext& context, protocol::Time now) : context_(context), wheel_(context.config.peers, now) {
        if (context_.config.settings.expire_after.ns() > 0 && !protocol::mutated("r13_never_expires")) {
            ages_ = std::make_unique<MessageAges[]>(context_.config.peers);
        }
    }

    void use_for_topics(DeadlineWheel& wheel) { topic_wheel_ = &wheel; }
    [[nodiscard]] const DeadlineWheel& wheel() const { return wheel_; }
    [[nodiscard]] bool messages_expire() const { return ages_ != nullptr; }
    void bring_forward(PeerIndex peer, protocol::Time deadline) { wheel_.bring_forward(peer, deadline); }
    void clear(PeerIndex peer) { wheel_.clear(peer); }
    template <typename Expired>
    void take_expired(protocol::Time now, Expired&& expired) {
        wheel_.expire(now, expired);
    }
    /// This turn has fetched all that a burst holds, so more may be waiting.
    void on_full_burst() {
        full_bursts_ = full_burst_turn_ + 1 == context_.counters.turns ? full_bursts_ + 1 : 1;
        full_burst_turn_ = context_.counters.turns;
    }

    template <typename S>
    [[nodiscard]] protocol::Time deadline_of(protocol::Time now, S& stream) const {
        protocol::Time deadline = earlier(stream.send.next_deadline(), stream.receive.ack_deadline());
        if constexpr (S::kIsTopics) {
            return protocol::mutated("r19_no_timer") ? stream.receive.ack_deadline() : deadline;
        } else {
            if (stream.awaits_application()) [[unlikely]] {
                deadline = earlier(deadline, handled_deadline(stream));
            }
            if (const LogChannel* const log = stream.log) {
                deadline = earlier(deadline, log->look_at);
            }
            return ages_ == nullptr ? deadline : earlier(deadline, next_expiry(now, stream));
        }
    }

    /// `deadline`: the protocol's deadline. A peer with borrowed windows is also scheduled to return them.
    template <typename S>
    void schedule(protocol::Time now, S& stream, protocol::Time deadline) {
        if constexpr (S::kIsTopics) {  // NOLINT(bugprone-branch-clone): the next condition compiles only for a Peer
            wheel_of<S>().schedule(stream.index, deadline);
        } else if (!WindowLender::has_lent_to(stream)) [[likely]] {
            wheel_of<S>().schedule(stream.index, deadline);
        } else if (!std::exchange(stream.loan_is_timed, true)) {
            wheel_of<S>().schedule(stream.index, earlier(deadline, now + WindowLender::kLentFor));
        } else {
            // Activity does not postpone this: a peer that is never idle must return its windows too.
            wheel_of<S>().bring_forward(stream.index, earlier(deadline, now + WindowLender::kLentFor));
        }
    }

    /// The timer of a busy peer is always about to fire for some earlier packet. If it does so before any deadline that
    /// further quiet traffic can cause, nothing needs computing until then.
    template <typename S>
    [[gnu::flatten, gnu::noinline, gnu::hot]] void set_quiet_timer(protocol::Time now, S& stream) {
        const bool is_drained = stream.send.in_flight_pkts() == 0;
        BOWLINE_DCHECK(is_drained == stream.send.drained());
        publish_progress(stream, is_drained);
        if constexpr (!S::kIsTopics) {
            if (!stream.has_plain_timer()) [[unlikely]] {
                return set_shared_timer(now, stream);
            }
        }
        if (!is_drained && stream.send.rtt().srtt() < prompt_rtt_) {
            // The answer will come long before any deadline, and want the timer for its ack at about this time.
            stream.timer_is_near = true;
            return wheel_of<S>().schedule(stream.index,
                                          earlier(soonest_deadline(now, stream), stream.receive.ack_deadline()));
        }
        set_timer_unless_near(now, stream, earlier(stream.send.lossless_deadline(), stream.receive.ack_deadline()));
    }

    void note_progress(Peer& peer) {
        if (peer.handled_report.on_progress(context_.turn_at)) {
            bring_forward(peer.index, peer.handled_report.deadline());
        }
    }

    /// While packets are unacknowledged, their give-up time stands for both.
    [[nodiscard]] protocol::Time unhandled_deadline(const Peer& peer) const {
        if (!peer.send.has_unhandled() || !peer.send.drained() || protocol::mutated("r12_dead_waits_for_ever")) {
            return protocol::Time::never();
        }
        // A peer with a slow application may send nothing but heartbeats.
        const protocol::Duration patience =
            std::max(context_.config.settings.give_up, context_.config.settings.suspect_after);
        const auto heard = protocol::Time::at_ns(peer.activity->last_heard_ns.load(std::memory_order_relaxed));
        return peer.send.unhandled_deadline(heard, patience);
    }

    /// Whether this turn has left packets in the device. The ack that a timer misses may be among them (R9).
    [[nodiscard]] bool is_behind() const {
        return full_burst_turn_ == context_.counters.turns && full_bursts_ <= kBacklogBursts &&
               !protocol::mutated("r9_timer_before_backlog");
    }

    [[nodiscard]] MessageAges* ages_of(PeerIndex peer) {
        return ages_ != nullptr && peer != context_.self() ? &ages_[peer] : nullptr;
    }

    /// Needs messages_expire(). If it returns false, only judge_ages() can tell.
    [[nodiscard]] bool has_only_new(protocol::Time now, const Peer& peer) const {
        return ages_[peer.index].are_new(now, peer.send.first_unsent_message(), context_.config.settings.expire_after);
    }
    [[nodiscard, gnu::noinline]] MessageAges::Verdict judge_ages(protocol::Time now, const Peer& peer) const {
        const MessageAges& ages = ages_[peer.index];
        return ages.judge(now, std::max(peer.send.first_unsent_message(), ages.expired + 1), last_accepted(peer),
                          context_.config.settings.expire_after);
    }

private:
    template <typename S>
    DeadlineWheel& wheel_of() {
        return S::kIsTopics ? *topic_wheel_ : wheel_;
    }

    [[gnu::flatten, gnu::noinline, gnu::hot]] void set_shared_timer(protocol::Time now, Peer& peer) {
        protocol::Time deadline = earlier(peer.send.lossless_deadline(), peer.receive.ack_deadline());
        if (peer.awaits_application()) {
            deadline = earlier(deadline, handled_deadline(peer));
        }
        WindowLender::has_lent_to(peer) ? schedule(now, peer, deadline) : set_timer_unless_near(now, peer, deadline);
    }

    template <typename S>
    void set_timer_unless_near(protocol::Time now, S& stream, protocol::Time deadline) {
        if (deadline.is_never()) {
            return wheel_of<S>().clear(stream.index);
        }
        stream.timer_is_near =
            wheel_of<S>().schedule_unless_near(stream.index, deadline, soonest_deadline(now, stream));
    }

    /// Quiet traffic from now on causes no deadline before this.
    [[nodiscard]] protocol::Time soonest_deadline(protocol::Time now, const StreamHead& peer) const {
        const auto next_ack = protocol::Time::at_ns(now.ns() + soonest_ack_.ns());
        return earlier(next_ack, peer.send.soonest_lossless_deadline(now));
    }

    [[gnu::noinline]] protocol::Time handled_deadline(const Peer& peer) const {
        return earlier(peer.handled_report.deadline(), unhandled_deadline(peer));
    }

    [[gnu::noinline]] protocol::Time next_expiry(protocol::Time now, const Peer& peer) const {
        const MessageAges::Verdict verdict = judge_ages(now, peer);
        return verdict.expired != 0 ? protocol::Time() : verdict.next;
    }

    /// Full bursts in a row for which loss timers wait: more than a device's queue holds, unless it keeps filling.
    static constexpr std::uint64_t kBacklogBursts = 64;
    /// How long control waits for the figures of a busy peer.
    static constexpr protocol::Duration kUnpublishedMost = protocol::Duration::us(100);

    WorkerContext& context_;
    /// A peer that answers within this gets a near timer at once. With a long ack delay none does, since that would
    /// wake a sleeping program early.
    protocol::Duration prompt_rtt_ = context_.config.settings.ack_delay <= kUnpublishedMost
                                         ? context_.config.settings.ack_delay / 4
                                         : protocol::Duration();
    protocol::Duration soonest_ack_ = std::min(context_.config.settings.ack_delay, kUnpublishedMost);
    std::unique_ptr<MessageAges[]> ages_;  ///< by peer index, with `expire_after`
    DeadlineWheel wheel_;
    DeadlineWheel* topic_wheel_ = nullptr;
    std::uint64_t full_burst_turn_ = 0;  ///< the latest turn that fetched a full burst, as in WorkerCounters::turns
    std::uint64_t full_bursts_ = 0;      ///< how many turns in a row had done so by then
};

}  // namespace bowline::dataplane
