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
using protocol::multicast::kHistory;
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
constexpr std::size_t kRepairsBurst = 64;  // packets
/// How many more packets a channel may send when a subscriber that holds the publisher begins to catch up.
constexpr PacketNumber kHeadStart = 32;
/// A subscriber that is ahead of a channel joins it only if the channel can catch up in this fraction of a second.
constexpr std::uint64_t kWaitDivisor = 50;

std::size_t bit_of(PacketNumber packet) { return static_cast<std::size_t>(packet & (kHistory - 1)); }

/// Advances `nak_first` to the first packet that still needs a repair. Returns false if there is none.
bool find_nak(Subscriber::State& state) {
    for (; state.nak_first < state.nak_end; state.naks[bit_of(state.nak_first++)] = false) {
        if (state.nak_first >= state.acked && state.naks[bit_of(state.nak_first)]) {
            return true;
        }
    }
    return false;
}

/// The distance between two messages in the log, in bytes of whole segments.
std::uint64_t bytes_between(const topics::LogView& log, std::uint64_t first, std::uint64_t last) {
    std::uint64_t bytes = 0;
    for (std::size_t segment = 0; first < last && segment < topics::kSegments; ++segment) {
        const std::uint64_t number = log.first_number(segment);
        bytes += first < number && number <= last ? log.shape().segment_bytes() : 0;
    }
    return bytes;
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
      repair_budget_(std::max<std::uint64_t>(context.setup.rate / context.spread.workers(), 1),
                     kRepairsBurst * context.setup.packet_bytes) {}

// — adding and removing subscribers —

void SubscriberTracker::set_way(Subscriber& subscriber, Way way) {
    subscriber.state.way = way;
    subscriber.remote.ways_out[subscriber.channel.topic].store(way, std::memory_order_relaxed);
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
            fall_back(now, subscriber);
        }
    });
}

// — switching between unicast and multicast (R24) —

std::size_t SubscriberTracker::pack(Time now, Subscriber& subscriber, topics::TopicCursor& cursor,
                                    std::span<std::byte> out, std::size_t capacity, topics::RecordRange& known) {
    const std::size_t room = out.size();
    if (std::exchange(subscriber.state.owes_uncast, false)) {
        cursor.resume_at(subscriber.state.number);
        write_change(UncastFrame{.topic = subscriber.channel.topic}.header(), out);
    }
    if (subscriber.state.way != Way::multicast && !try_multicast(now, subscriber, cursor, out)) {
        const std::size_t bytes = cursor.pack(out, capacity, known);
        out = out.subspan(bytes);
        if (!try_multicast(now, subscriber, cursor, out) && bytes != 0) {
            pace_for_holder(now, subscriber, cursor);
        }
    }
    return room - out.size();
}

bool SubscriberTracker::try_multicast(Time now, Subscriber& subscriber, const topics::TopicCursor& cursor,
                                      std::span<std::byte>& out) {
    Subscriber::State& state = subscriber.state;
    MulticastChannel& channel = subscriber.channel;
    if (state.way != Way::catching_up || now < state.returns_at || !cursor.is_in_log() ||
        out.size() < protocol::topics::kFrameHeaderBytes) {
        return false;
    }
    if (channel.is_paused.load(std::memory_order_acquire)) {
        channel.seek_to.store(cursor.told(), std::memory_order_relaxed);
        changed_.push(topic_of(subscriber));
        return false;
    }
    const PacketNumber next = channel.next();
    const std::optional<MulticastChannel::Position> position = channel.position_of(next);
    if (!position || (cursor.told() < position->number + (position->is_inside ? 1 : 0) &&
                      !protocol::mutated("r24_cast_before_caught_up"))) {
        return false;
    }
    // A slow subscriber can make the channel lag. That may delay others only if it holds the publisher (R27).
    if (!channel.is_held.load(std::memory_order_relaxed) &&
        bytes_between(channel.log, position->number, cursor.told()) > context_.setup.rate / kWaitDivisor) {
        return false;
    }
    write_change(CastFrame{.topic = channel.topic, .packet = static_cast<std::uint64_t>(next)}.header(), out);
    state.acked = state.nak_first = state.nak_end = next;
    state.limit = next + kWindow;
    state.number = cursor.told();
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

void SubscriberTracker::fall_back(Time now, Subscriber& subscriber) {
    Subscriber::State& state = subscriber.state;
    const bool was_on_channel = state.way == Way::multicast;
    if (was_on_channel) {
        if (protocol::mutated("r24_resumes_at_sent")) {
            state.number =
                subscriber.channel.position_of(subscriber.channel.next()).value_or(MulticastChannel::Position()).number;
        }
        state.owes_uncast = true;
        woken_.push(subscriber);
        counters_.fallbacks.add();
    }
    const bool has_stayed = was_on_channel && now - state.cast_at > kBackoffMax;
    state.backoff = std::clamp(has_stayed ? Duration() : state.backoff * 2, kBackoffMin, kBackoffMax);
    state.returns_at = protocol::mutated("r26_never_returns") ? Time::never() : now + state.backoff;
    state.limit = state.nak_first = state.nak_end = 0;
    state.naks.reset();
    state.stalls = 0;
    state.needs_probe = false;
    set_way(subscriber, Way::unheard);
    request_heartbeats(subscriber);
}

// — reports and repairs —

/// A delayed report is harmless, because a subscriber rejoins the channel after all packets that it had (R24).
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
        set_way(*subscriber, Way::catching_up);
        woken_.push(*subscriber);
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
        return fall_back(now, *subscriber);
    }
    state.acked = acked;
    state.limit = std::clamp(expand(header.cum_ack, acked), acked, acked + kWindow);
    changed_.push(topic_of(*subscriber));
    if (!segment.content.empty()) {
        on_naks(*subscriber, segment.content, next);
    }
}

/// Several NAKs for one packet cause one repair, if they arrive before that repair is sent.
void SubscriberTracker::on_naks(Subscriber& subscriber, std::span<const std::byte> ranges, PacketNumber end) {
    using protocol::multicast::kRangeBytes;
    Subscriber::State& state = subscriber.state;
    if (!find_nak(state)) {
        state.nak_first = end;
        state.nak_end = state.acked;
    }
    for (PacketNumber at = state.acked; ranges.size() >= kRangeBytes; ranges = ranges.subspan(kRangeBytes)) {
        const protocol::multicast::Range range = protocol::multicast::load_range(ranges.data());
        const PacketNumber first = expand(range.first, state.acked);
        for (at = std::max(at, first); at < std::min(first + range.count, end); ++at) {
            state.naks[bit_of(at)] = true;
            state.nak_first = std::min(state.nak_first, at);
            state.nak_end = std::max(state.nak_end, at + 1);
        }
    }
    queue_repair(subscriber);
}

void SubscriberTracker::queue_repair(Subscriber& subscriber) {
    repairs_.push(subscriber);
    repairs_at_ = Time();
}

Outgoing SubscriberTracker::write_next(Time now, std::span<std::byte> out) {
    if (repairs_at_ > now) [[likely]] {
        return {};
    }
    repairs_at_ = Time::never();
    for (const Subscriber* first_waiting = nullptr; !repairs_.empty();) {
        Subscriber& subscriber = repairs_.pop();
        const Time free_at = std::max(subscriber.remote.repair_budget.free_at(), repair_budget_.free_at());
        if (!subscriber.state.needs_probe && !find_nak(subscriber.state)) {
            continue;
        }
        if (!subscriber.state.needs_probe && free_at > now) {
            repairs_.push(subscriber);
            repairs_at_ = earlier(repairs_at_, free_at);
            if (&subscriber == first_waiting) {
                break;
            }
            first_waiting = first_waiting != nullptr ? first_waiting : &subscriber;
        } else if (const std::size_t bytes = write_repair(now, subscriber, out.data()); bytes != 0) {
            queue_repair(subscriber);
            counters_.tx_bytes.add(bytes);
            return {subscriber.remote.peer, bytes};
        }
    }
    return {};
}

/// Writes a probe if one is due, and otherwise a repair. Returns 0 if the channel no longer stores the packet.
std::size_t SubscriberTracker::write_repair(Time now, Subscriber& subscriber, std::byte* out) {
    namespace wire = protocol::wire;
    Subscriber::State& state = subscriber.state;
    const MulticastChannel& channel = subscriber.channel;
    const bool is_probe = std::exchange(state.needs_probe, false);
    const PacketNumber packet = is_probe ? channel.next() : state.nak_first;
    const std::size_t bytes = wire::kHeaderBytes + (is_probe ? 0 : channel.copy(packet, out + wire::kHeaderBytes));
    if (is_probe) {
        counters_.tx_probes.add();
    } else if (bytes == wire::kHeaderBytes) {
        fall_back(now, subscriber);
        return 0;
    } else {
        state.naks[bit_of(packet)] = false;
        if (!protocol::mutated("r27_no_budget")) {
            subscriber.remote.repair_budget.spend(now, bytes);
            repair_budget_.spend(now, bytes);
        }
        const bool is_used_up = std::max(subscriber.remote.repair_budget.free_at(), repair_budget_.free_at()) > now;
        counters_.repairs_put_off.add(is_used_up && find_nak(state) ? 1 : 0);
        counters_.tx_repairs.add();
        subscriber.remote.repairs[channel.topic].add();
    }
    wire::encode(subscriber.remote.address(protocol::multicast::make_header(
                     wire::Type::cast_repair, context_.setup.source, channel.topic, packet)),
                 out);
    return bytes;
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
    bool is_waiting = false;
    tracked.subscribers.for_each(
        [&](Subscriber& subscriber) { is_waiting = tick(now, subscriber, sent_before, next) || is_waiting; });
    return is_active || is_waiting;
}

bool SubscriberTracker::tick(Time now, Subscriber& subscriber, PacketNumber sent_before, PacketNumber next) {
    Subscriber::State& state = subscriber.state;
    const bool is_on_channel = state.way == Way::multicast;
    if (state.way == Way::catching_up) {
        woken_.push(subscriber);  // its backoff may be over, or the channel may have moved to its position
    } else if (!is_on_channel) {
        return false;
    }
    const bool is_late = (is_on_channel && state.acked < sent_before) || (state.limit != 0 && state.limit <= next);
    const bool has_acked = std::exchange(state.acked_at_tick, state.acked) != state.acked;
    const bool has_granted = std::exchange(state.limit_at_tick, state.limit) != state.limit;
    state.stalls = is_late && !has_acked && !has_granted ? state.stalls + 1 : 0;
    if (protocol::mutated("r26_no_probe")) {
        return false;
    }
    if (state.stalls >= kStallsMax && !protocol::mutated("r26_never_falls_back")) {
        fall_back(now, subscriber);
    } else if (is_late && is_on_channel) {
        state.needs_probe = true;
        queue_repair(subscriber);
        request_heartbeats(subscriber);  // a subscriber that receives none of them reports that it is deaf
    }
    return !is_on_channel || state.acked < next || state.number < subscriber.channel.log.next_number();
}

/// The channel waits only for its fastest subscriber, and for subscribers that hold the publisher (R27).
void SubscriberTracker::publish_demand(TrackedTopic& tracked) {
    PacketNumber fastest = 0;
    PacketNumber holders = protocol::multicast::kPacketNumberLimit;
    bool has_unheard = false;
    bool has_catching_up = false;
    tracked.subscribers.keep_if([&](const Subscriber& subscriber) {
        const Subscriber::State& state = subscriber.state;
        fastest = std::max(fastest, state.way == Way::multicast ? state.limit : 0);
        if (state.limit != 0 &&
            ((state.holds && !protocol::mutated("r27_holder_unpaced")) || protocol::mutated("r27_slowest_holds"))) {
            holders = std::min(holders, state.limit);
        }
        has_unheard = has_unheard || (state.way == Way::unheard && subscriber.remote.is_up);
        has_catching_up = has_catching_up || state.way == Way::catching_up;
        return state.way != Way::unicast;
    });
    MulticastChannel::Demand& demand = tracked.channel->demands[worker_];
    demand.fastest.store(fastest, std::memory_order_relaxed);
    demand.holders.store(holders, std::memory_order_relaxed);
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
        });
    }
}

}  // namespace bowline::dataplane::multicast
