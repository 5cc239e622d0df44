#include "testing/slow_links.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace bowline::simulated {

void SlowLinks::add(FaultId id, const Fault& fault) {
    const sim::Bottleneck::Config config{
        .rate_bps = fault.bits_per_second,
        .queue_bytes = static_cast<std::uint32_t>(fault.buffer_bytes + fault.burst_bytes),
        .has_histogram = false};
    queues_.emplace(id, Queue{fault, sim::Bottleneck(config)});
}

std::uint64_t SlowLinks::dropped(FaultId id) const {
    const auto found = queues_.find(id);
    return found != queues_.end() ? found->second.bottleneck.figures().dropped : 0;
}

void SlowLinks::transmit(NodeId from, std::span<const std::byte> frame) {
    sim::Network& network = scheduler_.network();
    if (queues_.empty()) {
        return network.transmit(from, frame);
    }
    // The network knows the receivers, and shows the filter a copy for each.
    Packet packet{from};
    network.set_filter([&packet](const sim::FrameInfo& copy) {
        packet.receivers.push_back(copy.to);
        packet.frame.assign(copy.bytes.begin(), copy.bytes.end());
        return sim::FilterVerdict{sim::FilterVerdict::Kind::hold, {}};
    });
    network.transmit(from, frame);
    network.set_filter({});
    forward(packet, 0);
}

void SlowLinks::forward(const Packet& packet, FaultId passed) {
    std::map<FaultId, std::vector<NodeId>> by_queue;
    for (const NodeId to : packet.receivers) {
        const auto next = std::find_if(queues_.upper_bound(passed), queues_.end(), [&](const auto& queue) {
            return addresses_.leads(packet.from, to, queue.second.fault.nodes, queue.second.fault.others);
        });
        if (next != queues_.end()) {
            by_queue[next->first].push_back(to);
        } else {
            scheduler_.network().send_held(packet.from, to, packet.frame);
        }
    }
    for (auto& [id, receivers] : by_queue) {
        enqueue(id, {packet.from, std::move(receivers), packet.frame});
    }
}

void SlowLinks::enqueue(FaultId id, Packet packet) {
    Queue& queue = queues_.at(id);
    if (scheduler_.entropy() % sim::kAlways < ppm_of(queue.fault.share)) {
        return;
    }
    if (const std::optional<Time> sent = queue.bottleneck.pass(scheduler_.now(), packet.frame.size())) {
        // A token bucket is a queue whose first `burst_bytes` do not wait.
        const Time leaves = std::max(scheduler_.now(), *sent - queue.bottleneck.time_of(queue.fault.burst_bytes));
        queue.last_departure = std::max(queue.last_departure, leaves + scheduler_.random_time({}, queue.fault.time));
        scheduler_.call_at(queue.last_departure, [this, id, queued = std::move(packet)] { forward(queued, id); });
    }
}

}  // namespace bowline::simulated
