#include "dataplane/multicast/sender.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <optional>
#include <utility>

#include "protocol/mutant.hpp"

namespace bowline::dataplane::multicast {

using protocol::Duration;
using protocol::Time;

namespace {

constexpr std::size_t kPaceBurst = 32;  // packets
/// Two heartbeats are sent within a millisecond, in case the first is lost too.
constexpr Duration kHeartbeatGapMin = Duration::us(200);
constexpr std::int64_t kHeartbeatBackoff = 3;
constexpr Duration kHeartbeatGapMax = Duration::ms(10);
constexpr Duration kHeartbeatGapUnheard = Duration::ms(500);

}  // namespace

MulticastSender::MulticastSender(MulticastContext& context, const topics::ActivityRing& activity_ring,
                                 Counters& counters)
    : context_(context),
      counters_(counters),
      activity_ring_(activity_ring),
      pace_(context.setup.rate, kPaceBurst * context.setup.packet_bytes) {
    context.count_live_bytes_by(counters.tx_bytes);
}

[[gnu::flatten]] void MulticastSender::begin_turn(Time now, topics::ReadyTopics* ready) {
    constexpr auto kReader = topics::ReadyTopics::Reader::multicast;
    context_.changed_channels.answer([&](TopicId topic) { merge_demands(now, *context_.channel(topic)); });
    const auto look_at = [&](MulticastChannel& channel) {
        const bool is_polled = ready == nullptr && channel.sending.has_subscribers && channel.log.is_polled();
        if (ready != nullptr && channel.sending.has_subscribers) {
            ready->await(kReader, channel.topic);
        }
        if (may_send(channel)) {
            ready_.push(channel);
        }
        return is_polled;
    };
    const auto on_news = [&](TopicId topic) {
        if (MulticastChannel* const channel = context_.channel(topic); channel != nullptr && look_at(*channel)) {
            watched_.push(*channel);
        }
    };
    ready != nullptr ? ready->take(kReader, on_news) : activity_ring_.take_news(on_news);
    watched_.keep_if(look_at);
    heartbeats_.expire(now, [this](TopicId topic) { ready_.push(*context_.channel(topic)); });
}

/// Combines the demands of all workers, and pauses or resumes the channel accordingly.
[[gnu::noinline]] void MulticastSender::merge_demands(Time now, MulticastChannel& channel) {
    MulticastChannel::SendState& sending = channel.sending;
    PacketNumber fastest = 0;
    PacketNumber holders = protocol::multicast::kPacketNumberLimit;
    std::uint64_t resume_at = UINT64_MAX;
    bool has_catching_up = false;
    sending.has_unheard = false;
    for (const MulticastChannel::Demand& demand : channel.demands) {
        fastest = std::max(fastest, demand.fastest.load(std::memory_order_relaxed));
        holders = std::min(holders, demand.holders.load(std::memory_order_relaxed));
        resume_at = std::min(resume_at, demand.resume_at.load(std::memory_order_relaxed));
        has_catching_up = has_catching_up || demand.has_catching_up.load(std::memory_order_relaxed);
        sending.has_unheard = sending.has_unheard || demand.has_unheard.load(std::memory_order_relaxed);
    }
    sending.limit = channel.is_restricted.load(std::memory_order_relaxed) ? 0 : std::min(fastest, holders);  // R29
    channel.is_held.store(holders != protocol::multicast::kPacketNumberLimit, std::memory_order_relaxed);
    const bool had_subscribers = std::exchange(sending.has_subscribers, fastest != 0);
    const std::uint64_t wanted = channel.seek_to.exchange(0, std::memory_order_relaxed);
    if (sending.has_subscribers) {
        channel.is_paused.store(false, std::memory_order_release);
        if (!had_subscribers || !protocol::mutated("r9_channel_awaits_beat")) {
            watched_.push(channel);
        }
    } else if (wanted != 0 && channel.is_paused.load(std::memory_order_relaxed)) {
        seek(channel, protocol::mutated("r26_resumes_at_first_heard") ? wanted : std::min(wanted, resume_at));
        channel.is_paused.store(false, std::memory_order_release);
    } else if (had_subscribers || !has_catching_up) {
        channel.is_paused.store(true, std::memory_order_relaxed);
    }
    if (channel.wants_heartbeats.exchange(false, std::memory_order_relaxed)) {
        sending.heartbeat_gap = kHeartbeatGapMin;
        sending.heartbeat_at = earlier(sending.heartbeat_at, now + kHeartbeatGapMin);
        heartbeats_.bring_forward(channel.topic, now + kHeartbeatGapMin);
    }
    may_have_repairs_ = true;
    if (!has_pending_copy()) {
        take_repair();
    }
}

/// Makes the next repair of any worker the pending copy.
[[gnu::noinline]] void MulticastSender::take_repair() {
    copy_of_ = nullptr;
    repair_serial_ = 0;
    for (std::size_t worker = 0; worker < context_.spread.workers(); ++worker) {
        SpscRing<SharedRepair>& repairs = context_.shared_repairs(worker);
        if (const SharedRepair* const repair = repairs.front()) {
            copy_of_ = repair->channel;
            copy_packet_ = repair->packet;
            repair_serial_ = repair->serial;
            repair_line_ = 0;
            return repairs.pop();
        }
    }
    may_have_repairs_ = false;
}

/// Returns 0 if no repair is left that can be sent. A subscriber that still lacks such a packet asks again.
[[gnu::noinline]] std::size_t MulticastSender::write_repair(std::span<std::byte> out) {
    namespace wire = protocol::wire;
    for (; has_pending_copy(); take_repair()) {
        MulticastChannel& channel = *copy_of_;
        const bool may_send = channel.sending.has_subscribers && !channel.is_restricted.load(std::memory_order_relaxed);
        const std::size_t bytes = may_send ? channel.copy(copy_packet_, &out[wire::kHeaderBytes]) : 0;
        if (bytes == 0) {
            continue;
        }
        choose_headers(channel, repair_line_);
        wire::Header header =
            protocol::multicast::make_header(wire::Type::cast_data, context_.setup.source, channel.topic, copy_packet_);
        header.cum_ack = static_cast<std::uint32_t>(repair_line_);
        header.timestamp = repair_serial_;
        wire::encode(header, out.data());
        counters_.repair_bytes.add(wire::kHeaderBytes + bytes);
        if (++repair_line_ == context_.setup.lines.size()) {
            counters_.tx_shared_repairs.add();
            take_repair();
        }
        return wire::kHeaderBytes + bytes;
    }
    return 0;
}

[[gnu::noinline]] void MulticastSender::seek(MulticastChannel& channel, std::uint64_t number) {
    channel.sending.cursor = topics::TopicCursor(channel.log, channel.topic, {.first = number});
    channel.append({}, {.number = number});
}

inline bool MulticastSender::may_send(const MulticastChannel& channel) {
    return channel.next() < channel.sending.limit && channel.sending.cursor.has_more();
}

/// Packs the next messages. Gaps are reported only by unicast, because each subscriber resumes elsewhere (R24).
[[gnu::always_inline]] inline std::size_t MulticastSender::pack(MulticastChannel& channel, std::span<std::byte> out) {
    using protocol::topics::FrameKind;
    topics::TopicCursor& cursor = channel.sending.cursor;
    const std::span<const std::byte> content = out.first(cursor.pack(out, out.size()));
    bool is_inside = false;
    std::span<const std::byte> rest = content;
    while (const std::optional<protocol::topics::Frame> frame = protocol::topics::take_frame(rest)) {
        if (frame->bytes.empty() && !protocol::mutated("r24_overrun_is_cast")) [[unlikely]] {
            counters_.breaks.add();
            seek(channel, channel.log.next_number());
            return 0;
        }
        is_inside =
            frame->kind == FrameKind::part && protocol::topics::PartFrame::decode(*frame).number == cursor.told();
    }
    if (!content.empty()) {
        channel.append(content, {cursor.told(), is_inside});
    }
    return content.size();
}

void MulticastSender::schedule_heartbeat(Time now, MulticastChannel& channel, Duration gap) {
    channel.sending.heartbeat_gap = gap;
    channel.sending.heartbeat_at = now + gap;
    heartbeats_.schedule(channel.topic, channel.sending.heartbeat_at);
}

void MulticastSender::on_heartbeat(Time now, MulticastChannel& channel) {
    const Duration gap = channel.sending.heartbeat_gap * kHeartbeatBackoff;
    channel.sending.heartbeat_at = Time::never();
    if (gap <= kHeartbeatGapMax || channel.sending.has_unheard) {
        schedule_heartbeat(now, channel, std::min(gap, kHeartbeatGapUnheard));
    }
}

[[gnu::flatten]] std::size_t MulticastSender::write_next(Time now, std::span<std::byte> out) {
    using protocol::wire::kHeaderBytes;
    const std::span<std::byte> content = out.subspan(kHeaderBytes, context_.setup.packet_bytes - kHeaderBytes);
    if (has_pending_copy()) {
        if (repair_serial_ != 0) [[unlikely]] {
            return write_repair(out);
        }
        MulticastChannel& channel = *std::exchange(copy_of_, nullptr);
        const std::size_t bytes = is_copy_heartbeat_ ? 0 : channel.copy(copy_packet_, content.data());
        const std::size_t written = write_header(channel, 1, copy_packet_, bytes, out.data());
        if (may_have_repairs_) [[unlikely]] {
            take_repair();
        }
        return written;
    }
    while (!ready_.empty() && pace_.free_at() <= now) {
        MulticastChannel& channel = ready_.pop();
        const PacketNumber before = channel.next();
        const std::size_t bytes = may_send(channel) ? pack(channel, content) : 0;
        const bool is_heartbeat = channel.next() == before && channel.sending.heartbeat_at <= now;
        if (is_heartbeat) {
            on_heartbeat(now, channel);
        } else if (channel.next() != before && !protocol::mutated("r26_no_beat")) {
            schedule_heartbeat(now, channel, kHeartbeatGapMin);
        } else if (channel.sending.heartbeat_at <= now) {
            schedule_heartbeat(now, channel, kHeartbeatGapUnheard);
        }
        if (bytes == 0 && !is_heartbeat) {
            watched_.push(channel);  // after a seek, the channel continues in the next turn
            continue;
        }
        if (may_send(channel)) {
            ready_.push(channel);
        }
        if (!protocol::mutated("r27_no_pace")) {
            pace_.spend(now, kHeaderBytes + bytes);
        }
        if (context_.setup.lines.size() > 1) {
            copy_of_ = &channel;
            copy_packet_ = before;
            is_copy_heartbeat_ = is_heartbeat;
        }
        return write_header(channel, 0, before, bytes, out.data());
    }
    return 0;
}

inline void MulticastSender::choose_headers(MulticastChannel& channel, std::size_t line) {
    namespace wire = protocol::wire;
    const Setup& setup = context_.setup;
    MulticastChannel::SendState& sending = channel.sending;
    const std::uint64_t mac = context_.own_mac.load(std::memory_order_relaxed);
    if (std::exchange(sending.headers_mac, mac) != mac || sending.headers[0].size() == 0) [[unlikely]] {
        const wire::MacAddress own = wire::MacAddress::load(std::bit_cast<std::array<std::byte, 8>>(mac).data());
        for (std::size_t each = 0; each < setup.lines.size(); ++each) {
            sending.headers[each] = wire::HeaderTemplate(wire::endpoints_to_group(
                own, {setup.lines[each].own_ip, setup.own_port}, channel.groups[each], setup.ttl));
        }
    }
    headers_ = &sending.headers[line];
}

std::size_t MulticastSender::write_header(MulticastChannel& channel, std::size_t line, PacketNumber packet,
                                          std::size_t bytes, std::byte* out) {
    namespace wire = protocol::wire;
    choose_headers(channel, line);
    wire::Header header =
        protocol::multicast::make_header(wire::Type::cast_data, context_.setup.source, channel.topic, packet);
    header.cum_ack = static_cast<std::uint32_t>(line);
    wire::encode(header, out);
    (bytes != 0 ? counters_.tx_packets : counters_.tx_beats).add();
    counters_.tx_bytes.add(wire::kHeaderBytes + bytes);
    return wire::kHeaderBytes + bytes;
}

}  // namespace bowline::dataplane::multicast
