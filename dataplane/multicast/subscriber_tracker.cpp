#include "dataplane/multicast/subscriber_tracker.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::multicast {

using protocol::Duration;
using protocol::Time;
using protocol::multicast::expand;
using protocol::multicast::kWindow;
using protocol::multicast::Reception;
using protocol::topics::CastFrame;
using protocol::topics::UncastFrame;

namespace {

/// The time between checks of progress. It is longer than a subscriber delays its report.
constexpr Duration kTick = Duration::ms(25);
constexpr int kStallsMax = 8;
/// The wait before a return to multicast. It doubles unless the subscriber had stayed for longer than the maximum.
constexpr Duration kBackoffMin = Duration::ms(100);
constexpr Duration kBackoffMax = Duration::ms(1600);
/// A stream has so many ticks to shorten its lag, and an unused channel waits as long for its first subscriber.
constexpr int kPatienceTicks = 4;
/// A paused channel waits this long for the reports of other subscribers that hear it again.
constexpr Duration kGatherTime = Duration::ms(20);
/// For so long after an outage began, an active topic has heartbeats at every tick, and streams yield.
constexpr Duration kOutageWatch = Duration::s(10);
/// If a subscriber on the channel has met a queue of this length, bulk takes little for so long (R27).
constexpr Duration kCrowdedDelay = Duration::ms(5);
constexpr Duration kCrowdedFor = Duration::s(10);
/// A window allows for at least one packet in this time, since packets need not be full.
constexpr Duration kPacketGap = Duration::us(10);
/// How many more packets a channel may send when a subscriber that holds the publisher begins to catch up.
constexpr PacketNumber kHeadStart = 32;
/// A subscriber that is ahead of a channel joins it only if the channel can catch up in this fraction of a second.
constexpr std::uint64_t kWaitDivisor = 50;

/// The distance between two messages in the log, in bytes of whole segments.
std::uint64_t bytes_between(const topics::LogView& log, std::uint64_t first, std::uint64_t last) {
    std::uint64_t bytes = 0;
    for (std::size_t segment = 0; first < last && segment < topics::kSegments; ++segment) {
        const std::uint64_t number = log.first_number(segment);
        bytes += first < number && number <= last ? log.shape().segment_bytes() : 0;
    }
    return bytes;
}

bool is_in_outage(Time now, const Subscriber::Joining& joining) {
    return joining.is_returning && now - joining.left_at < kOutageWatch;
}

/// At a tick: whether the channel's packets reach the subscriber, but late, and probes show that the path delays them.
bool is_behind_queue(const Subscriber& subscriber, PacketNumber sent_before) {
    const Subscriber::State& state = subscriber.state;
    return state.way == Way::multicast && state.acked < sent_before && state.acked != state.acked_at_tick &&
           !state.repairs.misses_group && subscriber.remote.probe_rtt() > subscriber.remote.min_rtt + kCrowdedDelay;
}

/// How far the channel may run ahead of a subscriber's ack: what its path holds, and a queue of kWindow packets (R27).
PacketNumber window_of(const Setup& setup, const Subscriber& subscriber) {
    const Duration rtt = protocol::mutated("r27_short_window")
                             ? Duration()
                             : std::max(subscriber.remote.min_rtt, subscriber.remote.probe_rtt());
    return std::min(kWindow + std::max(setup.packets_in(rtt), rtt.ns() / kPacketGap.ns()),
                    subscriber.channel.history() / 2);
}

/// The packet with which a subscriber can go to the channel if its stream has brought the messages before `told`.
std::optional<PacketNumber> first_packet_for(const Setup& setup, const Subscriber& subscriber, std::uint64_t told) {
    const Subscriber::State& state = subscriber.state;
    const MulticastChannel& channel = subscriber.channel;
    const PacketNumber next = channel.next();
    const std::optional<MulticastChannel::Position> position = channel.position_of(next);
    if (!position) {
        return std::nullopt;
    }
    if (told >= position->first_whole() || protocol::mutated("r24_cast_before_caught_up")) {
        // A slow subscriber can make the channel lag. That may delay others only if it holds the publisher (R27).
        const bool is_near = channel.is_held.load(std::memory_order_relaxed) ||
                             bytes_between(channel.log, position->number, told) <= setup.rate / kWaitDivisor;
        return is_near ? std::optional(next) : std::nullopt;
    }
    // Until it has the `uncast`, its reports may acknowledge packets that it would then ask for again.
    const bool takes_hole = (state.joining.is_returning || state.joining.is_stuck) && state.uncast_in == 0;
    if (!takes_hole || protocol::mutated("r26_returns_only_caught_up")) {
        return std::nullopt;
    }
    return channel.packet_for(told + (protocol::mutated("r24_hole_too_short") ? 1 : 0),
                              std::max(state.acked, subscriber.first_allowed));
}

/// Each tick of a subscriber that hears the group, but is served by its stream.
void watch_catching_up(Time now, Subscriber& subscriber) {
    Subscriber::Joining& joining = subscriber.state.joining;
    MulticastChannel& channel = subscriber.channel;
    if (++joining.ticks >= kPatienceTicks) {
        const std::uint64_t lag = joining.told != 0 ? channel.log.next_number() - joining.told : 0;
        joining.is_stuck = !subscriber.state.holds && joining.lag != 0 && lag >= joining.lag;
        joining.lag = lag;
        joining.ticks = 0;
    }
    // The subscriber for which the channel has resumed may never come. It must not keep the others away.
    const bool is_unused = !channel.is_paused.load(std::memory_order_relaxed) && now >= subscriber.state.returns_at &&
                           std::ranges::all_of(channel.demands, [](const MulticastChannel::Demand& demand) {
                               return demand.fastest.load(std::memory_order_relaxed) == 0;
                           });
    joining.idle_ticks = is_unused ? joining.idle_ticks + 1 : 0;
    if (joining.idle_ticks >= kPatienceTicks) {
        joining.told = 0;
        channel.is_paused.store(true, std::memory_order_relaxed);
    }
}

void write_change(const protocol::topics::FrameHeader& frame, std::span<std::byte>& out) {
    out = out.subspan(protocol::topics::encode_frame_header(frame, 0, out.data()));
}

}  // namespace

SubscriberTracker::SubscriberTracker(MulticastContext& context, std::uint16_t worker,
                                     const topics::ActivityRing& activity_ring, Counters& counters)
    : context_(context),
      worker_(worker),
      counters_(counters),
      activity_ring_(activity_ring),
      repairer_(context, worker, counters) {}

// — adding and removing subscribers —

void SubscriberTracker::set_way(Subscriber& subscriber, Way way) {
    subscriber.state.way = way;
    subscriber.remote.ways_out[subscriber.channel.topic].store(way, std::memory_order_relaxed);
    changed_.push(topic_of(subscriber));
}

void SubscriberTracker::wake_at_once(Subscriber& subscriber) {
    woken_.push(subscriber);
    changed_.push(topic_of(subscriber));
}

void SubscriberTracker::request_heartbeats(Subscriber& subscriber) {
    subscriber.channel.wants_heartbeats.store(true, std::memory_order_relaxed);
    changed_.push(topic_of(subscriber));
}

Subscriber& SubscriberTracker::add(MulticastPeer& remote, TopicId topic, bool holds) {
    Subscriber& subscriber = remote.subscribers.find_or_make(topic, remote, *context_.channel(topic));
    TrackedTopic& tracked = topics_[topic];
    if (subscriber.state.way == Way::unicast) {
        tracked.channel = &subscriber.channel;
        tracked.subscribers.push(subscriber);
        set_way(subscriber, Way::unheard);
        request_heartbeats(subscriber);
    }
    subscriber.state.holds = holds;
    changed_.push(tracked);
    return subscriber;
}

void SubscriberTracker::remove(Subscriber& subscriber) {
    subscriber.first_allowed = subscriber.state.acked != 0 ? subscriber.channel.next() : subscriber.first_allowed;
    subscriber.state = {};
    set_way(subscriber, Way::unicast);
}

void SubscriberTracker::forget(TopicId topic) {
    if (TrackedTopic& closed = topics_[topic]; closed.channel != nullptr) {
        publish_demand(closed);
        ticking_.keep_if([&closed](const TrackedTopic& tracked) { return &tracked != &closed; });
    }
}

void SubscriberTracker::on_liveness(Time now, MulticastPeer& remote) {
    remote.subscribers.for_each([&](Subscriber& subscriber) {
        if (subscriber.state.way == Way::unheard) {
            request_heartbeats(subscriber);
        } else if (subscriber.state.way != Way::unicast) {
            fall_back(now, subscriber, Cause::unreachable);
        }
    });
}

// — switching between unicast and multicast (R24) —

std::size_t SubscriberTracker::pack(Time now, Subscriber& subscriber, topics::TopicCursor& cursor,
                                    std::span<std::byte> out, std::size_t capacity, topics::RecordRange& known) {
    const std::size_t room = out.size();
    Subscriber::Joining& joining = subscriber.state.joining;
    if (std::exchange(subscriber.state.owes_uncast, false)) {
        cursor.resume_at(subscriber.state.number);
        write_change(UncastFrame{.topic = subscriber.channel.topic}.header(), out);
    }
    if (subscriber.state.way != Way::multicast && !try_multicast(now, subscriber, cursor, out) &&
        !joining.catch_up.is_paused) {
        const std::size_t bytes = cursor.pack(out, capacity, known);
        out = out.subspan(bytes);
        if (!try_multicast(now, subscriber, cursor, out) && bytes != 0) {
            pace_for_holder(now, subscriber, cursor);
            joining.told = cursor.is_in_log() ? cursor.told() : 0;
            joining.has_backlog = joining.has_backlog || cursor.has_more();
            joining.yields =
                joining.yields && (is_in_outage(now, joining) || cursor.is_replaying() || cursor.has_more());
        }
    }
    return room - out.size();
}

bool SubscriberTracker::try_multicast(Time now, Subscriber& subscriber, const topics::TopicCursor& cursor,
                                      std::span<std::byte>& out) {
    Subscriber::State& state = subscriber.state;
    MulticastChannel& channel = subscriber.channel;
    if (state.way != Way::catching_up) {
        return false;
    }
    state.joining.told = cursor.is_in_log() ? cursor.told() : 0;
    state.joining.catch_up.number = cursor.told();
    state.joining.catch_up.is_replaying = cursor.is_replaying();
    if (now < state.returns_at || !cursor.is_in_log() || out.size() < protocol::topics::kFrameHeaderBytes) {
        return false;
    }
    if (channel.is_paused.load(std::memory_order_acquire)) {
        // After an outage that many have shared, the channel should resume where it serves them all (R26).
        const bool awaits_others = state.joining.is_returning && now < state.joining.heard_at + kGatherTime &&
                                   std::ranges::any_of(channel.demands, [](const MulticastChannel::Demand& demand) {
                                       return demand.has_unheard.load(std::memory_order_relaxed);
                                   });
        if (!awaits_others) {
            channel.seek_to.store(cursor.told(), std::memory_order_relaxed);
        }
        changed_.push(topic_of(subscriber));
        return false;
    }
    const std::optional<PacketNumber> first = first_packet_for(context_.setup, subscriber, cursor.told());
    if (!first) {
        return false;
    }
    write_change(CastFrame{.topic = channel.topic, .packet = static_cast<std::uint64_t>(*first)}.header(), out);
    state.acked = *first;
    state.window = window_of(context_.setup, subscriber);
    state.limit = *first + std::clamp(state.joining.room, kWindow, state.window);
    state.number = cursor.told();
    state.joining = {};
    state.stalls = 0;
    state.cast_at = now;
    set_way(subscriber, Way::multicast);
    start_ticks(now, topic_of(subscriber));
    counters_.returns.add();
    return true;
}

/// Under full load, a subscriber that holds the publisher would never catch up with the channel, and every message
/// would be sent twice. So the channel may send only one packet for every two unicast packets to that subscriber.
void SubscriberTracker::pace_for_holder(Time now, Subscriber& subscriber, const topics::TopicCursor& cursor) {
    Subscriber::State& state = subscriber.state;
    if (state.way == Way::catching_up && state.holds && now >= state.returns_at && cursor.is_in_log() &&
        !protocol::mutated("r27_holder_unpaced")) {
        const PacketNumber most = subscriber.channel.next() + kHeadStart;
        state.is_half_step = !state.is_half_step;
        state.limit = state.limit == 0 ? most : std::min(most, state.limit + (state.is_half_step ? 0 : 1));
        changed_.push(topic_of(subscriber));
    }
}

void SubscriberTracker::fall_back(Time now, Subscriber& subscriber, Cause cause) {
    Subscriber::State& state = subscriber.state;
    const bool was_on_channel = state.way == Way::multicast;
    if (was_on_channel) {
        if (protocol::mutated("r24_resumes_at_sent")) {
            state.number =
                subscriber.channel.position_of(subscriber.channel.next()).value_or(MulticastChannel::Position()).number;
        }
        state.owes_uncast = true;
        wake_at_once(subscriber);
        counters_.fallbacks.add();
    } else if (state.joining.catch_up.is_paused) {
        wake_at_once(subscriber);
    }
    const bool has_stayed = was_on_channel && now - state.cast_at > kBackoffMax;
    state.backoff = std::clamp(has_stayed ? Duration() : state.backoff * 2, kBackoffMin, kBackoffMax);
    const Duration wait = cause == Cause::deaf ? Duration() : state.backoff;
    state.returns_at = protocol::mutated("r26_never_returns") ? Time::never() : now + wait;
    state.joining = {};
    state.joining.is_returning = cause != Cause::behind;
    state.joining.left_at = now;
    // After an outage, many streams begin at once. Their full windows would be a long queue before the channel (R27).
    state.joining.yields = state.joining.is_returning && !protocol::mutated("r27_streams_crowd_channel");
    state.repairs = {};
    state.limit = 0;
    state.stalls = 0;
    set_way(subscriber, Way::unheard);
    request_heartbeats(subscriber);
}

// — reports and repairs —

/// A delayed report is harmless, because it acknowledges only messages that this subscription has had (R24).
void SubscriberTracker::on_report(Time now, MulticastPeer& remote, const protocol::wire::Segment& segment) {
    const protocol::wire::Header& header = segment.header;
    Subscriber* const subscriber = remote.subscribers.find(protocol::multicast::topic_of(header));
    counters_.rx_reports.add();
    if (subscriber == nullptr || protocol::multicast::source_of(header) != context_.setup.source) {
        return;
    }
    Subscriber::State& state = subscriber->state;
    const auto reception = static_cast<Reception>(header.echo);
    if (reception == Reception::hears && state.way == Way::unheard) {
        state.joining.heard_at = now;
        state.joining.room = header.cum_ack;
        set_way(*subscriber, Way::catching_up);
        wake_at_once(*subscriber);
        start_ticks(now, topic_of(*subscriber));
    }
    const PacketNumber next = subscriber->channel.next();
    const PacketNumber acked = expand(header.seqno, next);
    if (reception == Reception::hears || state.way != Way::multicast ||
        (acked < state.acked && !protocol::mutated("r25_any_report")) || acked > next) {
        return;
    }
    const std::optional<MulticastChannel::Position> position = subscriber->channel.position_of(acked);
    state.number = std::max(state.number, position ? position->number : 0);
    if (!position || (reception == Reception::deaf && !protocol::mutated("r26_never_falls_back"))) {
        return fall_back(now, *subscriber, reception == Reception::deaf ? Cause::deaf : Cause::behind);
    }
    state.acked = acked;
    if (!segment.content.empty() || state.repairs.probe_serial != 0 || !state.repairs.requests.is_idle()) [[unlikely]] {
        repairer_.on_report(now, *subscriber, segment, next);
        state.window = window_of(context_.setup, *subscriber);
    }
    state.limit = std::clamp(expand(header.cum_ack, acked), acked, acked + state.window);
    changed_.push(topic_of(*subscriber));
}

Outgoing SubscriberTracker::write_next(Time now, std::span<std::byte> out) {
    if (repairer_.deadline() > now) [[likely]] {
        return {};
    }
    const Outgoing written = repairer_.write_next(now, out);
    while (Subscriber* const subscriber = repairer_.take_notable()) {
        changed_.push(topic_of(*subscriber));  // which rings for the MulticastSender
        if (subscriber->state.repairs.is_stranded) {
            fall_back(now, *subscriber, Cause::behind);
        }
    }
    return written;
}

// — timers —

void SubscriberTracker::begin_turn(Time now) {
    activity_ring_.take_news([&](TopicId topic) {
        if (!topics_[topic].subscribers.empty()) {
            start_ticks(now, topics_[topic]);
        }
    });
    if (tick_at_ <= now) {
        ticking_.keep_if([&](TrackedTopic& tracked) { return tick(now, tracked); });
        tick_at_ = ticking_.empty() ? Time::never() : now + kTick;
    }
    while (!changed_.empty()) {
        publish_demand(changed_.pop());
    }
}

void SubscriberTracker::start_ticks(Time now, TrackedTopic& tracked) {
    ticking_.push(tracked);
    tick_at_ = earlier(tick_at_, now + kTick);
}

/// Returns whether the topic needs another tick. If not, begin_turn() restarts the ticks when the topic is active.
bool SubscriberTracker::tick(Time now, TrackedTopic& tracked) {
    const bool is_active = tracked.channel->log.is_active();
    const PacketNumber next = tracked.channel->next();
    const PacketNumber sent_before = std::exchange(tracked.next_at_tick, next);
    tracked.turns.on_tick(tracked.subscribers, tracked.channel->log.next_number());
    bool is_waiting = false;
    tracked.subscribers.for_each([&](Subscriber& subscriber) {
        if (is_behind_queue(subscriber, sent_before) && !protocol::mutated("catch_ups_crowd_channel")) {
            tracked.crowded_until = now + kCrowdedFor;
        }
        subscriber.state.joining.may_crowd = is_active && now < tracked.crowded_until;
        is_waiting = tick(now, subscriber, sent_before, next) || is_waiting;
    });
    return is_active || is_waiting;
}

bool SubscriberTracker::tick(Time now, Subscriber& subscriber, PacketNumber sent_before, PacketNumber next) {
    Subscriber::State& state = subscriber.state;
    const bool is_on_channel = state.way == Way::multicast;
    if (state.way == Way::catching_up) {
        wake_at_once(subscriber);  // its backoff or its pause may be over, or the channel may have moved
        watch_catching_up(now, subscriber);
    } else if (!is_on_channel) {
        // A paused channel has only its heartbeats to show that multicast is back, and they soon become rare (R26).
        const bool is_urgent = std::exchange(state.joining.has_backlog, false) || is_in_outage(now, state.joining);
        if (is_urgent && subscriber.remote.is_up && subscriber.channel.log.is_active()) {
            request_heartbeats(subscriber);
        }
        return false;
    }
    const bool is_late = (is_on_channel && state.acked < sent_before) || (state.limit != 0 && state.limit <= next);
    const bool has_acked = std::exchange(state.acked_at_tick, state.acked) != state.acked;
    const bool has_granted = std::exchange(state.limit_at_tick, state.limit) != state.limit;
    state.stalls = is_late && !has_acked && !has_granted ? state.stalls + 1 : 0;
    if (protocol::mutated("r26_no_probe")) {
        return false;
    }
    if (state.stalls >= kStallsMax + 2 * subscriber.remote.min_rtt.ns() / kTick.ns() &&
        !protocol::mutated("r26_never_falls_back")) {
        fall_back(now, subscriber, is_on_channel && state.limit > state.acked ? Cause::unreachable : Cause::behind);
    } else if (is_late && is_on_channel) {
        repairer_.probe(subscriber);
        request_heartbeats(subscriber);  // a subscriber that receives none of them reports that it is deaf
    }
    return !is_on_channel || state.acked < next || state.number < subscriber.channel.log.next_number();
}

/// The channel waits only for its fastest subscriber, and for subscribers that hold the publisher (R27).
void SubscriberTracker::publish_demand(TrackedTopic& tracked) {
    PacketNumber fastest = 0;
    PacketNumber holders = protocol::multicast::kPacketNumberLimit;
    std::uint64_t resume_at = UINT64_MAX;
    bool has_unheard = false;
    bool has_catching_up = false;
    tracked.subscribers.keep_if([&](const Subscriber& subscriber) {
        const Subscriber::State& state = subscriber.state;
        if (state.limit != 0 &&
            ((state.holds && !protocol::mutated("r27_holder_unpaced")) || protocol::mutated("r27_slowest_holds"))) {
            holders = std::min(holders, state.limit);
        }
        if (state.way == Way::multicast) [[likely]] {
            fastest = std::max(fastest, state.limit);
            return true;
        }
        if (state.way == Way::catching_up && state.joining.is_returning && state.joining.told != 0 &&
            state.joining.told >= tracked.channel->log.oldest_number()) {
            resume_at = std::min(resume_at, state.joining.told);
        }
        has_unheard = has_unheard || (state.way == Way::unheard && subscriber.remote.is_up);
        has_catching_up = has_catching_up || state.way == Way::catching_up;
        return state.way != Way::unicast;
    });
    MulticastChannel::Demand& demand = tracked.channel->demands[worker_];
    demand.fastest.store(fastest, std::memory_order_relaxed);
    demand.holders.store(holders, std::memory_order_relaxed);
    demand.resume_at.store(resume_at, std::memory_order_relaxed);
    demand.has_unheard.store(has_unheard, std::memory_order_relaxed);
    demand.has_catching_up.store(has_catching_up, std::memory_order_relaxed);
    context_.changed_channels.ring(tracked.channel->topic);
}

void SubscriberTracker::check_invariants() const {
    for (const TrackedTopic& tracked : topics_) {
        tracked.subscribers.for_each([&](const Subscriber& subscriber) {
            [[maybe_unused]] const bool is_waited_for =
                subscriber.state.way == Way::multicast && subscriber.state.acked < subscriber.channel.next();
            BOWLINE_DCHECK(!is_waited_for || (tracked.ticking.is_queued && !tick_at_.is_never()));
            subscriber.state.repairs.requests.check_invariants();
        });
    }
}

}  // namespace bowline::dataplane::multicast
