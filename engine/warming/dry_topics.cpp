#include "engine/warming/dry_topics.hpp"

#include <array>

#include "dataplane/touch.hpp"
#include "engine/topics/topics.hpp"
#include "topics/calls/warming_calls.hpp"

namespace bowline::engine {

bool DryTopics::has(WarmPath path) const {
    return path == WarmPath::ingest ? line_.is_open
                                    : is_topic_open_ && parts_.real.schedulers.front()->counters().rx_packets != 0;
}

void DryTopics::send(WarmPath path) {
    if (path == WarmPath::topics) {
        static constexpr std::array<std::byte, 64> kMessage{};
        return detail::send_dry(*publisher_, kMessage);
    }
    const std::span<const std::byte> datagram = line_.datagram.next();
    protocol::Packet* packet = parts_.worker.make_packet(line_.headers, datagram);
    if (packet == nullptr) {
        return;
    }
    line_.datagram.on_sent();
    if (parts_.loop == nullptr || parts_.loop->tx_burst(&packet, 1) == 0) {
        parts_.worker.admit(*line_.inbox, packet, datagram.size());
    }
}

void DryTopics::finish(WarmPath path) {
    const topics::WarmingCalls real(parts_.real.manager);
    if (path == WarmPath::topics) {
        real.touch_topics(++topic_turns_);
    } else {
        parts_.worker.release(*line_.inbox);
        real.touch_ingest(++ingest_turns_);
    }
    dataplane::touch(&parts_.real.poll, 3 * dataplane::kCacheLine);
}

}  // namespace bowline::engine
