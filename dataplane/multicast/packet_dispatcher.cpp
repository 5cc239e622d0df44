#include "dataplane/multicast/packet_dispatcher.hpp"

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::multicast {

using protocol::Time;

void PacketDispatcher::set_source(MulticastPeer& remote, TopicId topic, std::uint64_t source) {
    const std::size_t lines = context_.setup.lines.size();
    remote.receivers.find_or_make(topic, remote, topic, lines, counters_, remote.receivers.extra_of(topic))
        .set_source(source);
}

void PacketDispatcher::on_liveness(Time now, MulticastPeer& remote, bool is_same) {
    remote.receivers.for_each(
        [&](MulticastReceiver& receiver) { is_same ? arm(now, receiver) : receiver.set_source(0); });
}

[[gnu::noinline]] void PacketDispatcher::scan_stream(Time now, MulticastPeer& remote, const topics::Mailbox& mailbox) {
    using protocol::topics::FrameKind;
    bool has_cast = false;
    for (const std::uint64_t end = mailbox.published(); remote.stream_position != end; ++remote.stream_position) {
        std::span<const std::byte> frames = mailbox.content(remote.stream_position);
        while (const std::optional<protocol::topics::Frame> frame = protocol::topics::take_frame(frames)) {
            const bool is_change = frame->kind == FrameKind::cast || frame->kind == FrameKind::uncast;
            MulticastReceiver* const receiver = is_change ? remote.receivers.find(frame->topic) : nullptr;
            if (receiver == nullptr || receiver->source() == 0) {
                continue;
            }
            if (const auto cast = protocol::topics::CastFrame::decode(*frame);
                frame->kind == FrameKind::cast && cast.is_valid()) {
                receiver->on_cast(static_cast<PacketNumber>(cast.packet));
                due_.push(*receiver);
                has_cast = true;
            } else {
                receiver->on_uncast();
            }
        }
    }
    // The application may already be reading those unicast packets, so multicast packets must follow all of them.
    if (has_cast) {
        due_.for_each([&](MulticastReceiver& receiver) { receiver.begin(now); });
    }
}

[[gnu::flatten]] std::optional<PeerIndex> PacketDispatcher::on_datagram(Time now, std::span<const std::byte> payload) {
    const protocol::wire::Decoded<protocol::wire::Segment> segment = protocol::wire::decode(payload);
    if (!segment || segment->header.type != protocol::wire::Type::cast_data ||
        segment->header.cum_ack >= protocol::multicast::kLines) [[unlikely]] {
        counters_.rx_malformed.add();
        return std::nullopt;
    }
    const std::uint64_t source = protocol::multicast::source_of(segment->header);
    const std::optional<PeerIndex> peer = context_.sources.find(source);
    if (!peer || context_.spread.owner(*peer) != worker_) {
        counters_.rx_foreign.add(source != context_.setup.source ? 1 : 0);  // the kernel loops our packets back
        return std::nullopt;
    }
    return receive(now, *context_.peer_state(*peer), segment->header.cum_ack, *segment) ? peer : std::nullopt;
}

void PacketDispatcher::set_arrival(std::span<const std::byte> payload, std::int64_t ns) {
    const protocol::wire::Decoded<protocol::wire::Segment> segment = protocol::wire::decode(payload);
    const std::optional<PeerIndex> peer =
        segment ? context_.sources.find(protocol::multicast::source_of(segment->header)) : std::nullopt;
    if (peer && context_.spread.owner(*peer) == worker_) {
        context_.peer_state(*peer)->queue.set_arrival(ns);
    }
}

bool PacketDispatcher::receive(Time now, MulticastPeer& remote, std::size_t line,
                               const protocol::wire::Segment& segment) {
    MulticastReceiver* receiver = remote.receivers.find(protocol::multicast::topic_of(segment.header));
    if (receiver == nullptr && protocol::mutated("r25_any_topic")) {
        remote.receivers.for_each([&](MulticastReceiver& any) { receiver = &any; });
    }
    if (receiver == nullptr || receiver->source() == 0 ||
        (receiver->source() != protocol::multicast::source_of(segment.header) &&
         !protocol::mutated("r25_any_source"))) {
        counters_.rx_foreign.add();
        return false;
    }
    if (segment.content.size() > remote.queue.content_bytes_max()) [[unlikely]] {
        counters_.rx_malformed.add();
        return false;
    }
    if (!remote.is_up) [[unlikely]] {
        return false;
    }
    const std::uint64_t before = remote.queue.published();
    if (line == MulticastReceiver::kByUnicast || segment.header.timestamp != protocol::multicast::kNoSerials)
        [[unlikely]] {
        receiver->receive_repair(now, line, segment.header.timestamp, segment.header.seqno, segment.content);
    } else {
        receiver->receive(now, line, segment.header.seqno, segment.content);
    }
    arm(now, *receiver);
    return remote.queue.published() != before;
}

void PacketDispatcher::arm(Time now, MulticastReceiver& receiver) {
    if (const Time at = receiver.deadline(); at <= now) {
        due_.push(receiver);
    } else if (!at.is_never()) {
        timed_.push(receiver);
        deadline_ = earlier(deadline_, at);
    }
}

Outgoing PacketDispatcher::write_next(Time now, std::span<std::byte> out) {
    if (deadline_ <= now) {
        deadline_ = Time::never();
        timed_.keep_if([&](MulticastReceiver& receiver) {
            const Time at = receiver.deadline();
            if (at <= now) {
                due_.push(receiver);
                return false;
            }
            deadline_ = earlier(deadline_, at);
            return !at.is_never();
        });
    }
    while (!due_.empty()) {
        MulticastReceiver& receiver = due_.pop();
        if (!receiver.remote.is_up) {
            continue;  // on_liveness() restarts the timers
        }
        const std::size_t bytes = receiver.write_report(now, out.data());
        arm(now, receiver);
        if (bytes != 0) {
            counters_.tx_reports.add();
            return {receiver.remote.peer, bytes};
        }
    }
    return {};
}

void PacketDispatcher::check_invariants() const {
    for (PeerIndex peer = 0; peer < context_.spread.peers(); ++peer) {
        if (const MulticastPeer* const remote = context_.peer_state(peer);
            remote != nullptr && context_.spread.owner(peer) == worker_) {
            remote->receivers.for_each([](const MulticastReceiver& receiver) { receiver.check_invariants(); });
        }
    }
    timed_.for_each([&]([[maybe_unused]] const MulticastReceiver& receiver) {
        BOWLINE_DCHECK(receiver.due.is_queued || !receiver.remote.is_up || deadline_ <= receiver.deadline());
    });
}

}  // namespace bowline::dataplane::multicast
