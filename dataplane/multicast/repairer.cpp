#include "dataplane/multicast/repairer.hpp"

#include <algorithm>
#include <utility>

#include "protocol/mutant.hpp"

namespace bowline::dataplane::multicast {

using protocol::Duration;
using protocol::Time;

namespace {

constexpr std::size_t kRepairsBurst = 32;  // packets
/// So many repairs may be under way to a subscriber, beyond those that its path holds. That bounds their queue.
constexpr PacketNumber kRepairWindow = 64;
constexpr PacketNumber kRepairWindowMin = 4;
/// If probes show a longer queue than this, the window shrinks in proportion.
constexpr Duration kQueueDelayMax = Duration::ms(5);
/// So many missing packets in a row are the hole of an outage, and no sign of a bad link.
constexpr PacketNumber kHoleMin = 16;

PacketNumber window_for(const Setup& setup, const MulticastPeer& remote) {
    const PacketNumber full = kRepairWindow + setup.packets_in(remote.min_rtt);
    const Duration allowed = remote.min_rtt + kQueueDelayMax;
    return std::max(full * allowed.ns() / std::max(allowed, remote.probe_rtt()).ns(), kRepairWindowMin);
}

RepairRecord::Answer answer_for(const Subscriber& subscriber, PacketNumber packet) {
    return subscriber.state.repairs.misses_group
               ? RepairRecord::Answer::by_unicast
               : subscriber.channel.record_of(packet).answer_to(subscriber.remote.peer);
}

/// Whether the repair counts against the subscriber's own budget.
bool is_for_bad_link(const Subscriber& subscriber, PacketNumber packet) {
    return packet >= subscriber.state.repairs.hole_end &&
           answer_for(subscriber, packet) == RepairRecord::Answer::by_unicast;
}

}  // namespace

Repairer::Repairer(MulticastContext& context, std::uint16_t worker, Counters& counters)
    : context_(context),
      worker_(worker),
      counters_(counters),
      budget_(context.setup.rate, kRepairsBurst * context.setup.packet_bytes) {}

void Repairer::queue(Subscriber& subscriber) {
    waiting_.push(subscriber);
    due_at_ = Time();
}

void Repairer::probe(Subscriber& subscriber) {
    subscriber.state.repairs.needs_probe = true;
    queue(subscriber);
}

void Repairer::on_report(Time now, Subscriber& subscriber, const protocol::wire::Segment& report, PacketNumber end) {
    using protocol::multicast::kRangeBytes;
    Subscriber::Repairs& repairs = subscriber.state.repairs;
    MulticastPeer& remote = subscriber.remote;
    const PacketNumber acked = subscriber.state.acked;
    const RepairSerial echo = report.header.timestamp;
    const Duration rtt = remote.min_rtt + remote.min_rtt / 8;
    if (repairs.probe_serial != 0 && protocol::multicast::has_reached(echo, repairs.probe_serial)) {
        repairs.probe_serial = 0;
        remote.probe_rtts = {now - repairs.probed_at, remote.probe_rtts[0]};
    }
    repairs.misses_group = report.header.echo == static_cast<std::uint32_t>(protocol::multicast::Reception::doubtful);
    repairs.requests.on_report(now, acked, echo, rtt);
    end = std::min(end, acked + RepairRequests::kSpan);
    std::span<const std::byte> ranges = report.content;
    for (PacketNumber at = acked; ranges.size() >= kRangeBytes; ranges = ranges.subspan(kRangeBytes)) {
        const protocol::multicast::Range range = protocol::multicast::load_range(ranges.data());
        const PacketNumber first = protocol::multicast::expand(range.first, acked);
        const PacketNumber range_end = std::min(first + range.count, end);
        at = std::max(at, first);
        if (range_end - at >= kHoleMin || (at == repairs.hole_end && range_end > at)) {
            repairs.hole_end = std::max(repairs.hole_end, range_end);
        }
        for (; at < range_end; ++at) {
            const PacketNumber in_flight = repairs.requests.in_flight();
            if (repairs.requests.ask(now, at, rtt)) {
                // If its repair has been given up for lost, no echo has shown that, so only the time can decide.
                const bool is_given_up = repairs.requests.in_flight() != in_flight;
                subscriber.channel.record_of(at).on_request(now, remote.peer,
                                                            is_given_up ? protocol::multicast::kNoSerials : echo, rtt);
            }
        }
    }
    if (repairs.requests.next()) {
        queue(subscriber);
    }
}

Outgoing Repairer::write_next(Time now, std::span<std::byte> out) {
    due_at_ = Time::never();
    for (const Subscriber* first_put_off = nullptr; !waiting_.empty() && waiting_.front() != first_put_off;) {
        Subscriber& subscriber = waiting_.pop();
        std::size_t bytes = 0;
        if (std::exchange(subscriber.state.repairs.needs_probe, false)) {
            bytes = write_probe(now, subscriber, out.data());
        } else if (const std::optional<PacketNumber> packet = next_request(now, subscriber); !packet) {
            continue;  // its next report queues it again
        } else if (const Time at = free_at(now, subscriber, *packet); at > now) {
            counters_.repairs_put_off.add(std::exchange(subscriber.state.repairs.is_put_off, true) ? 0 : 1);
            waiting_.push(subscriber);
            due_at_ = earlier(due_at_, at);
            first_put_off = first_put_off != nullptr ? first_put_off : &subscriber;
            continue;
        } else {
            bytes = repair(now, subscriber, *packet, out.data());
        }
        queue(subscriber);
        if (bytes != 0) {
            counters_.repair_bytes.add(bytes);
            return {subscriber.remote.peer, bytes};
        }
    }
    return {};
}

std::optional<PacketNumber> Repairer::next_request(Time now, Subscriber& subscriber) {
    Subscriber::Repairs& repairs = subscriber.state.repairs;
    while (const std::optional<PacketNumber> packet = repairs.is_stranded ? std::nullopt : repairs.requests.next()) {
        if (answer_for(subscriber, *packet) != RepairRecord::Answer::given) {
            const PacketNumber window = window_for(context_.setup, subscriber.remote);
            const bool has_room = repairs.requests.in_flight() < window || *packet == subscriber.state.acked ||
                                  protocol::mutated("r27_no_repair_window");
            return has_room ? packet : std::nullopt;
        }
        on_answered(now, subscriber, *packet, subscriber.channel.record_of(*packet).serial());
    }
    return std::nullopt;
}

Time Repairer::free_at(Time now, const Subscriber& subscriber, PacketNumber packet) {
    if (protocol::mutated("r27_no_budget")) {
        return now;
    }
    const std::uint64_t live_bytes = protocol::mutated("r27_repairs_beside_rate") ? 0 : context_.live_bytes();
    const Time for_all = budget_.free_at(now, live_bytes, context_.repair_bytes.load(std::memory_order_relaxed));
    return is_for_bad_link(subscriber, packet) ? std::max(for_all, subscriber.remote.repair_budget.free_at()) : for_all;
}

/// The copy gives the packet's size, also if the MulticastSender is to send it.
std::size_t Repairer::repair(Time now, Subscriber& subscriber, PacketNumber packet, std::byte* out) {
    using protocol::wire::kHeaderBytes;
    MulticastChannel& channel = subscriber.channel;
    const std::size_t bytes = kHeaderBytes + channel.copy(packet, out + kHeaderBytes);
    if (bytes == kHeaderBytes) {
        subscriber.state.repairs.is_stranded = true;
        notable_.push(subscriber);
        return 0;
    }
    const RepairSerial serial = context_.next_repair_serial();
    context_.repair_bytes.fetch_add(bytes, std::memory_order_relaxed);
    if (is_for_bad_link(subscriber, packet)) {
        subscriber.remote.repair_budget.spend(now, bytes);
    }
    const bool is_shared = answer_for(subscriber, packet) == RepairRecord::Answer::by_multicast &&
                           context_.shared_repairs(worker_).try_push({&channel, packet, serial});
    on_answered(now, subscriber, packet, serial);
    if (is_shared) {
        channel.record_of(packet).on_multicast(now, serial);
        notable_.push(subscriber);
        return 0;
    }
    write_header(subscriber, packet, serial, out);
    return bytes;
}

void Repairer::on_answered(Time now, Subscriber& subscriber, PacketNumber packet, RepairSerial serial) {
    subscriber.state.repairs.requests.on_sent(now, packet, serial);
    subscriber.state.repairs.is_put_off = false;
    subscriber.remote.repairs[subscriber.channel.topic].add();
    counters_.tx_repairs.add();
}

/// One probe at a time measures the round trip. If it is lost, a later one ends the sample.
std::size_t Repairer::write_probe(Time now, Subscriber& subscriber, std::byte* out) {
    Subscriber::Repairs& repairs = subscriber.state.repairs;
    const RepairSerial serial = context_.next_repair_serial();
    if (repairs.probe_serial == 0) {
        repairs.probe_serial = serial;
        repairs.probed_at = now;
    }
    counters_.tx_probes.add();
    write_header(subscriber, subscriber.channel.next(), serial, out);
    return protocol::wire::kHeaderBytes;
}

void Repairer::write_header(const Subscriber& subscriber, PacketNumber packet, RepairSerial serial,
                            std::byte* out) const {
    protocol::wire::Header header = protocol::multicast::make_header(
        protocol::wire::Type::cast_repair, context_.setup.source, subscriber.channel.topic, packet);
    header.timestamp = serial;
    protocol::wire::encode(subscriber.remote.address(header), out);
}

}  // namespace bowline::dataplane::multicast
