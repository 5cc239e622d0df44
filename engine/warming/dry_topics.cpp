#include "engine/warming/dry_topics.hpp"

#include <array>
#include <utility>

#include "dataplane/touch.hpp"
#include "engine/topics/topics.hpp"
#include "topics/calls/warming_calls.hpp"

namespace bowline::engine {

bool DryTopics::has(WarmPath path) const {
    return path == WarmPath::ingest ? line_.is_open
                                    : is_topic_open_ && topics::WarmingCalls(parts_.real.manager).uses_topics();
}

bool DryTopics::has_real_published() const { return parts_.real.poll.has_published(); }

bool DryTopics::take_had_real_datagrams() {
    const std::uint64_t all = line_.is_open ? parts_.real.schedulers.front()->ingest_inbox->arrivals().pushed() : 0;
    return std::exchange(line_.real_datagrams, all) != all;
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
