#include "sim/multicast/repair_oracle.hpp"

#include <algorithm>

#include "protocol/multicast/packets.hpp"
#include "protocol/wire/header.hpp"

namespace bowline::sim {

void RepairOracle::on_sent(NodeId from, NodeId to, std::span<const std::byte> payload, Time now, Time arrives_at) {
    using protocol::multicast::kRangeBytes;
    const auto segment = protocol::wire::decode(payload);
    if (!segment) {
        return;
    }
    const protocol::wire::Header& header = segment->header;
    const bool is_report = header.type == protocol::wire::Type::cast_report;
    Path& path =
        paths_[{is_report ? from : to, protocol::multicast::source_of(header), protocol::multicast::topic_of(header)}];
    std::erase_if(path.in_flight, [&](const InFlight& packet) {
        const bool has_arrived = packet.arrives_at <= now;
        path.arrived_end = std::max(path.arrived_end, has_arrived ? packet.end : 0);
        return has_arrived;
    });
    if (!is_report) {
        const bool has_data = !segment->content.empty();
        const bool is_first = has_data && header.timestamp == protocol::multicast::kNoSerials;
        path.in_flight.push_back({header.seqno + (has_data ? 1U : 0U), is_first, now, arrives_at});
    } else if (segment->content.size() >= kRangeBytes) {
        const auto last = protocol::multicast::load_range(segment->content.last(kRangeBytes).data());
        on_request(path, last.first + last.count, now);
    }
}

void RepairOracle::on_request(Path& path, std::uint32_t end, Time now) {
    constexpr Duration kLearnableDelay = Duration::ms(150);
    constexpr Duration kSeriesEndsAfter = Duration::s(1);
    constexpr int kPrematureRequestsMax = 10;  // each doubles the wait, and nine doublings of 400 us exceed 150 ms
    const auto packet = std::ranges::find_if(path.in_flight, [&](const InFlight& each) {
        return each.is_first && each.end == end && each.arrives_at - each.sent_at <= kLearnableDelay;
    });
    if (packet == path.in_flight.end() || end <= path.arrived_end ||
        (path.premature_requests != 0 && now < path.learned_at)) {
        return;
    }
    path.premature_requests = now > path.learned_at + kSeriesEndsAfter ? 1 : path.premature_requests + 1;
    path.learned_at = packet->arrives_at;
    if (path.premature_requests > kPrematureRequestsMax) {
        violation_ = "a subscriber keeps asking for multicast packets that are still under way (R27)";
    }
}

}  // namespace bowline::sim
