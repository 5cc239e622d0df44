#include "dataplane/multicast/receiver.hpp"

#include <algorithm>
#include <utility>

#include "dataplane/multicast/peer.hpp"
#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::multicast {

using protocol::Duration;
using protocol::Time;
using protocol::multicast::expand;
using protocol::multicast::kHistoryMax;
using protocol::multicast::kWindow;
using protocol::multicast::on_wire;
using protocol::multicast::Reception;

namespace {

using WindowPlace = protocol::ReceiveWindow::Place;

constexpr PacketNumber kReportEvery = kWindow / 8;
constexpr Duration kReportDelay = Duration::ms(10);
constexpr Duration kHearsReportGap = Duration::ms(20);
/// How long a NAK waits for the other line. With a heartbeat and a round trip, a repair takes under a millisecond.
constexpr Duration kOtherLineWait = Duration::us(400);
constexpr Duration kRetryMin = Duration::us(200);
constexpr Duration kRetryMax = Duration::ms(25);
constexpr Duration kRoomCheckDelay = Duration::ns(1);  // coarse_deadline() rounds this up
constexpr Duration kLineOverdue = Duration::ms(50);
/// Closer probes count as one, because they may only have queued up while this thread was not running.
constexpr Duration kProbesApart = Duration::ms(10);
constexpr int kProbesUntilDeaf = 2;
/// Multicast packets may still wait in another receive queue than the probe's.
constexpr Duration kDeafGrace = Duration::ms(1);
constexpr std::int32_t kLeadMax = 16;

/// Rounds up to about a millisecond, so that the timers of many topics expire together.
Time coarse_deadline(Time now, Duration delay) { return Time::at_ns((now + delay).ns() | ((1 << 20) - 1)); }

protocol::Seqno to_seqno(PacketNumber packet) { return protocol::Seqno(static_cast<std::uint64_t>(packet)); }

}  // namespace

MulticastReceiver::MulticastReceiver(MulticastPeer& of, protocol::topics::TopicId id, std::size_t lines,
                                     Counters& counters, void* storage)
    : remote(of), topic(id), line_count_(lines), window_pkts_(of.window), counters_(counters) {
    const std::span<std::uint64_t> bits(static_cast<std::uint64_t*>(storage), of.queue.capacity() / 64);
    window_.attach(bits, static_cast<std::uint32_t>(of.queue.capacity()));
    held_ = static_cast<DeliveryQueue::BufferId*>(static_cast<void*>(bits.data() + bits.size()));
}

// — switching between unicast and multicast —

void MulticastReceiver::set_way(Way way) { remote.ways_in[topic].store(way, std::memory_order_relaxed); }

void MulticastReceiver::set_source(std::uint64_t source) {
    source_ = source;
    lines_ = {};
    group_delay_ = {};
    on_uncast();
}

void MulticastReceiver::on_uncast() {
    window_.drop_out_of_order([this](std::uint64_t position) { remote.queue.free(held(position)); });
    window_.jump({});
    for (DeliveryQueue::BufferId& buffer : early_) {
        if (buffer != 0) {
            remote.queue.free(std::exchange(buffer, 0));
        }
    }
    state_ = {};
    hears_report_at_ = Time();
    set_way(source_ != 0 ? Way::unheard : Way::unicast);
}

void MulticastReceiver::on_cast(PacketNumber first) {
    if (next() != 0) {
        on_uncast();
    }
    window_.jump(to_seqno(first));
    state_ = {};
    state_.known_end = state_.nak_end = state_.reported = first;
    state_.granted = first + window_pkts_;
    for (LineState& line : lines_) {
        const PacketNumber end = expand(on_wire(line.end), first);
        line.end = line.is_heard && end > first && end < first + kHistoryMax ? end : first;
        state_.known_end = std::max(state_.known_end, line.end);
    }
    set_way(Way::multicast);
}

void MulticastReceiver::begin(Time now) {
    if (next() == 0) {
        return;
    }
    for (DeliveryQueue::BufferId& early : early_) {
        if (const DeliveryQueue::BufferId buffer = std::exchange(early, 0); buffer != 0) {
            const PacketNumber packet = expand(remote.queue.seqno_of(buffer), next());
            if (packet >= next() && place(packet) != WindowPlace::beyond) {
                state_.known_end = std::max(state_.known_end, packet + 1);
                insert(packet, buffer);
            } else {
                remote.queue.free(buffer);
            }
        }
    }
    set_timers(now);
}

// — packets —

void MulticastReceiver::receive(Time now, std::size_t line, std::uint32_t seqno, std::span<const std::byte> content) {
    on_line(now, line, seqno, !content.empty());
    if (next() == 0) [[unlikely]] {
        if (!content.empty()) {
            keep_early(seqno, content);
        }
        return;
    }
    const PacketNumber packet = expand(seqno, next());
    const bool fills_hole = packet < state_.known_end;
    state_.known_end = std::max(state_.known_end, content.empty() ? packet : packet + 1);
    if (!content.empty() && admit(now, packet, content)) {
        counters_.lines[line].first.add();
        const std::int32_t lead = counters_.lead_of_b.load(std::memory_order_relaxed) + (line == 0 ? -1 : 1);
        counters_.lead_of_b.store(std::clamp(lead, -kLeadMax, kLeadMax), std::memory_order_relaxed);
        if (fills_hole) {
            state_.nak_at = Time::never();  // this line may deliver the other missing packets too
        }
    }
    set_timers(now);
}

/// A repair says nothing about a line's losses or delay. One by multicast is usually for other subscribers.
[[gnu::noinline]] void MulticastReceiver::receive_repair(Time now, std::size_t line,
                                                         protocol::multicast::RepairSerial serial, std::uint32_t seqno,
                                                         std::span<const std::byte> content) {
    const bool is_unicast = line == kByUnicast;
    if (next() == 0) {
        if (!is_unicast) {
            on_heard_on_stream(now);
        }
        return content.empty() ? void() : keep_early(seqno, content);
    }
    if (serial != protocol::multicast::kNoSerials && !protocol::multicast::has_reached(state_.echo, serial)) {
        state_.echo = serial;
    }
    if (!is_unicast) {
        on_heard_after_probe();
    }
    if (content.empty()) {
        return is_unicast ? on_probe(now, seqno) : void();
    }
    const PacketNumber packet = expand(seqno, next());
    if (is_unicast || place(packet) != WindowPlace::duplicate) {
        on_repair(now);
    }
    state_.known_end = std::max(state_.known_end, packet + 1);
    admit(now, packet, content);
    set_timers(now);
}

void MulticastReceiver::on_heard_on_stream(Time now) {
    if (now >= hears_report_at_) {
        hears_report_at_ = now + kHearsReportGap;
        state_.report_at = now;
        set_way(Way::catching_up);
    }
}

void MulticastReceiver::on_line(Time now, std::size_t line, std::uint32_t seqno, bool has_data) {
    LineState& current = lines_[line];
    current.is_heard = true;
    if (is_probed_) [[unlikely]] {
        on_line_after_probe(now, seqno, has_data);
    }
    if (next() == 0) {
        current.end = PacketNumber{seqno} + (has_data ? 1 : 0);
        return on_heard_on_stream(now);
    }
    counters_.lines[line].packets.add(has_data ? 1 : 0);
    if (const PacketNumber packet = expand(seqno, next()); packet >= current.end) {
        counters_.lines[line].lost.add(static_cast<std::uint64_t>(packet - current.end));
        current.end = packet + (has_data ? 1 : 0);
    }
}

/// Multicast packets may overtake the `cast` frame that says where the window starts. The newest are kept until that
/// frame arrives, so that they need no repair.
[[gnu::noinline]] void MulticastReceiver::keep_early(std::uint32_t seqno, std::span<const std::byte> content) {
    DeliveryQueue& queue = remote.queue;
    DeliveryQueue::BufferId& buffer = early_[seqno % early_.size()];
    if (buffer != 0 && expand(queue.seqno_of(buffer), seqno) < seqno) {
        queue.free(std::exchange(buffer, 0));
    }
    if (buffer == 0 && queue.room() != 0 && queue.held() < queue.capacity() / 4) {
        buffer = queue.store(seqno, content);
    }
}

/// A probe may overtake the packets that it announces, so they are missing only once the group's delay has passed.
[[gnu::noinline]] void MulticastReceiver::on_probe(Time now, std::uint32_t seqno) {
    const PacketNumber announced = expand(seqno, next());
    const Duration wait = protocol::mutated("r27_delay_ignored") ? Duration() : group_delay_.wait(now);
    if (announced > std::max(lines_[0].end, lines_[1].end)) {
        group_delay_.on_probe(now, seqno);
        state_.reception = state_.reception == Reception::deaf ? Reception::deaf : Reception::doubtful;
    }
    // One number waits at a time. The publisher goes on probing while later packets are not acknowledged.
    if (state_.announced <= state_.known_end && announced > state_.known_end) {
        state_.announced = announced;
        state_.announced_due_at = now + wait;
    }
    if (state_.probes == 0 || now - state_.probed_at >= kProbesApart) {
        state_.probes = std::min(state_.probes + 1, kProbesUntilDeaf);
        state_.probed_at = now;
        if (state_.probes == kProbesUntilDeaf) {
            state_.deaf_at = earlier(state_.deaf_at, now + wait + kDeafGrace);
        }
    }
    is_probed_ = true;
    state_.report_at = now;
}

void MulticastReceiver::on_heard_after_probe() {
    state_.probes = 0;
    state_.reception = Reception::on_channel;
    state_.deaf_at = Time::never();
}

[[gnu::noinline]] void MulticastReceiver::on_line_after_probe(Time now, std::uint32_t seqno, bool has_data) {
    on_heard_after_probe();
    group_delay_.on_group_packet(now, seqno, has_data);
    is_probed_ = group_delay_.is_measuring();
}

void MulticastReceiver::on_repair(Time now) {
    counters_.rx_repairs.add();
    if (const Time nak_sent_at = std::exchange(state_.nak_sent_at, Time::never()); !nak_sent_at.is_never()) {
        const Duration sample = std::min(now - nak_sent_at, kRetryMax);
        remote.repair_rtt = remote.repair_rtt.ns() == 0 ? sample : (remote.repair_rtt * 7 + sample) / 8;
    }
}

/// A packet leaves the window when it is published, so unread packets limit only the room in the DeliveryQueue.
WindowPlace MulticastReceiver::place(PacketNumber packet) const {
    return window_.place(to_seqno(packet), window_.next_position());
}

/// Puts a new packet into the window, and publishes all packets that are then in order.
void MulticastReceiver::insert(PacketNumber packet, DeliveryQueue::BufferId buffer) {
    std::uint64_t position = window_.position(to_seqno(packet));
    if (packet != next()) [[unlikely]] {
        held(position) = buffer;
        return window_.hold(to_seqno(packet));
    }
    remote.queue.publish(buffer, remote.stream_position);
    window_.advance();
    while (++position != window_.next_position()) {
        remote.queue.publish(held(position), remote.stream_position);
    }
}

/// Returns true if the packet is new and has been stored.
bool MulticastReceiver::admit(Time now, PacketNumber packet, std::span<const std::byte> content) {
    DeliveryQueue& queue = remote.queue;
    if (packet > next() && window_.out_of_order_pkts() == 0 && protocol::mutated("r24_hole_passed")) {
        window_.jump(to_seqno(packet));
    }
    const WindowPlace where = place(packet);
    if (where == WindowPlace::duplicate) {
        counters_.rx_duplicates.add();
        return false;
    }
    // Packets that are out of order must leave room for the packets that they wait for.
    if (queue.room() == 0 || where == WindowPlace::beyond ||
        (where == WindowPlace::out_of_order && queue.held() >= queue.capacity() / 4 * 3)) [[unlikely]] {
        counters_.rx_no_room.add();
        return false;
    }
    insert(packet, queue.store(on_wire(packet), content));
    if (where == WindowPlace::out_of_order) {
        return true;
    }
    state_.retries = 0;
    state_.retry_at = next() < state_.nak_end ? retry_time(now) : Time::never();
    state_.nak_sent_at = next() < state_.nak_end ? state_.nak_sent_at : Time::never();
    return true;
}

// — timers —

MulticastReceiver::PacketNumber MulticastReceiver::limit() {
    if (static_cast<PacketNumber>(remote.queue.known_room()) >= window_pkts_) [[likely]] {
        return next() + window_pkts_;
    }
    return next() +
           std::min(window_pkts_, static_cast<PacketNumber>(remote.queue.room() + window_.out_of_order_pkts()));
}

/// No line will deliver a missing packet whose number is below the result.
MulticastReceiver::PacketNumber MulticastReceiver::lost_end() const {
    const LineState& a = lines_[0];
    const LineState& b = lines_[1];
    const bool has_both = a.is_heard == b.is_heard && !protocol::mutated("r27_asks_before_b");
    return has_both ? std::min(a.end, b.end) : std::max(a.end, b.end);
}

Time MulticastReceiver::retry_time(Time now) const {
    const Duration wait = (remote.repair_rtt * 2 + kRetryMin) * (1 << std::min(state_.retries, 8));
    return protocol::mutated("r26_asks_once") ? Time::never() : now + std::min(wait, kRetryMax);
}

/// Sets the timers for the current state. The receiver sends no NAK for a packet that it has no room for.
void MulticastReceiver::set_timers(Time now) {
    const PacketNumber room_end = limit();
    const PacketNumber end = std::min(state_.known_end, room_end);
    for (state_.nak_end = std::max(state_.nak_end, next());
         state_.nak_end < end && place(state_.nak_end) == WindowPlace::duplicate;) {
        ++state_.nak_end;
    }
    if (state_.nak_end >= end) [[likely]] {
        state_.nak_at = Time::never();
    } else {
        state_.nak_at = earlier(state_.nak_at, now + kOtherLineWait);
        state_.report_at = state_.nak_end < lost_end() ? now : state_.report_at;
    }
    if (next() - state_.reported >= kReportEvery || room_end - state_.granted >= kReportEvery) {
        state_.report_at = now;
    } else if ((next() != state_.reported || room_end > state_.granted) && state_.report_at.is_never()) {
        state_.report_at = coarse_deadline(now, kReportDelay);
    }
    if (room_end < next() + window_pkts_ && state_.room_check_at.is_never()) [[unlikely]] {
        state_.room_check_at = coarse_deadline(now, kRoomCheckDelay);
    }
    if (state_.overdue_at.is_never() && std::min(lines_[0].end, lines_[line_count_ - 1].end) < state_.known_end) {
        state_.overdue = state_.known_end;
        state_.overdue_at = coarse_deadline(now, kLineOverdue);
    }
}

Time MulticastReceiver::deadline() const {
    const Time for_reports =
        earlier(earlier(state_.report_at, state_.room_check_at), earlier(state_.nak_at, state_.retry_at));
    return earlier(earlier(for_reports, state_.overdue_at), earlier(state_.deaf_at, state_.announced_due_at));
}

void MulticastReceiver::run_timers(Time now) {
    const auto expires = [now](Time& timer) {
        const bool is_due = timer <= now;
        timer = is_due ? Time::never() : timer;
        return is_due;
    };
    if (expires(state_.overdue_at)) {  // a line that has been cut delivers no later packet that would show its losses
        for (std::size_t line = 0; line < line_count_; ++line) {
            if (lines_[line].end < state_.overdue) {
                counters_.lines[line].lost.add(static_cast<std::uint64_t>(state_.overdue - lines_[line].end));
                lines_[line].end = state_.overdue;
            }
        }
    }
    if (expires(state_.deaf_at)) {
        state_.reception = Reception::deaf;
        state_.report_at = now;
    }
    if (expires(state_.announced_due_at)) {
        state_.known_end = std::max(state_.known_end, state_.announced);
    }
    expires(state_.room_check_at);
    set_timers(now);
}

void MulticastReceiver::check_invariants() const {
    window_.check_invariants();
    BOWLINE_DCHECK(next() <= state_.nak_end && state_.nak_end <= state_.known_end);
    BOWLINE_DCHECK(next() == state_.known_end || !deadline().is_never());
    BOWLINE_DCHECK(state_.announced <= state_.known_end || !state_.announced_due_at.is_never());
    BOWLINE_DCHECK(next() == state_.reported || !state_.report_at.is_never());
}

// — reports —

std::size_t MulticastReceiver::write_report(Time now, std::byte* out) {
    namespace wire = protocol::wire;
    const bool is_running = next() != 0;
    if (is_running) {
        run_timers(now);
    }
    const bool is_retry = state_.retry_at <= now;
    const bool has_waited = state_.nak_at <= now;
    if (state_.report_at > now && !is_retry && !has_waited) {
        return 0;
    }
    state_.report_at = Time::never();
    wire::Header header =
        remote.address(protocol::multicast::make_header(wire::Type::cast_report, source_, topic, next()));
    std::size_t bytes = wire::kHeaderBytes;
    if (is_running) {
        state_.reported = next();
        state_.granted = limit();
        const PacketNumber end = has_waited ? state_.known_end : std::max(lost_end(), state_.nak_end);
        if (is_retry) {
            ++state_.retries;
            state_.retry_at = Time::never();
            state_.nak_end = next();
        }
        bytes += write_naks(now, std::min(end, state_.granted), out + bytes);
        header.cum_ack = on_wire(state_.granted);
        header.echo = static_cast<std::uint32_t>(state_.reception);
        header.timestamp = state_.echo;
        state_.nak_at = has_waited ? Time::never() : state_.nak_at;
        set_timers(now);
    } else {
        header.cum_ack = on_wire(window_pkts_);
    }
    wire::encode(header, out);
    return bytes;
}

/// Writes the ranges of missing packets between `nak_end` and `end`. Returns their size in bytes.
std::size_t MulticastReceiver::write_naks(Time now, PacketNumber end, std::byte* out) {
    using protocol::multicast::kRangeBytes;
    std::size_t bytes = 0;
    PacketNumber& at = state_.nak_end;
    while (at < end && bytes < protocol::multicast::kRangesMax * kRangeBytes) {
        const PacketNumber first = at;
        for (; at < end && place(at) != WindowPlace::duplicate; ++at) {
        }
        if (at == first) {
            ++at;
            continue;
        }
        protocol::multicast::encode_range({on_wire(first), on_wire(at - first)}, out + bytes);
        counters_.asked.add(static_cast<std::uint64_t>(at - first));
        bytes += kRangeBytes;
    }
    if (bytes != 0 && state_.retry_at.is_never()) {
        state_.retry_at = retry_time(now);
        state_.nak_sent_at = earlier(state_.nak_sent_at, now);
    }
    return bytes;
}

}  // namespace bowline::dataplane::multicast
