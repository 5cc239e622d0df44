// Message::arrival_time(). A Message has no room for the time, so this looks for the packet that brought the message.
// A message without a packet gets the time that a poll has noted.
#include <chrono>
#include <cstdint>
#include <optional>

#include "bowline/message.hpp"
#include "dataplane/log/layout.hpp"
#include "dataplane/pool/pool_cache.hpp"
#include "engine/state.hpp"
#include "engine/topics/topics.hpp"
#include "engine/transport/driver.hpp"
#include "os/wall_clock.hpp"
#include "protocol/packet.hpp"
#include "topics/common/item.hpp"

namespace bowline {

namespace {

std::int64_t arrival_of_packet(const detail::EngineState& engine, protocol::Packet* packet) {
    return engine.holds.pool() != nullptr ? dataplane::PoolCache::arrival_ns(packet)
                                          : engine::driver::arrival_ns(packet);
}

/// `packet` is nullptr for a reassembled message.
std::int64_t arrival_of_unicast(const detail::PeerState& peer, protocol::Packet* packet) {
    const detail::EngineState& engine = *peer.engine;
    if (packet == nullptr) {
        packet = peer.poller->stream_of(peer.index).reader.packet_of_last_fragment();
    }
    if (packet != nullptr && !dataplane::is_record(packet) && &peer != &engine.peers.own()) {
        return arrival_of_packet(engine, packet);
    }
    const detail::Group* const group = peer.poller->batch.group;
    return group != nullptr ? group->polled_ns : engine.polled_ns;
}

std::int64_t arrival_of_run(const detail::EngineState& engine, const topics::Item& run) {
    if (run.second != 0) {  // a copy that conflation has kept for that long
        return engine.topics_read_ns - static_cast<std::int64_t>(run.second);
    }
    const auto carrier = engine.topics.get()->subscriber_calls().carrier_of(run);
    return !carrier                     ? engine.topics_read_ns
           : carrier->packet != nullptr ? arrival_of_packet(engine, carrier->packet)
                                        : carrier->arrival_ns;
}

}  // namespace

std::optional<std::chrono::system_clock::time_point> Message::arrival_time() const {
    const detail::EngineState& engine = *peer_.state_->engine;
    if (engine.config.arrival_times == Config::ArrivalTimes::off) {
        return std::nullopt;
    }
    const engine::Topics* const topics = engine.topics.get();
    const topics::Item* const run = topics != nullptr ? topics->poll.item_of(buffer_) : nullptr;
    const std::chrono::nanoseconds since_1970(
        run != nullptr
            ? arrival_of_run(engine, *run)
            : arrival_of_unicast(*peer_.state_, static_cast<protocol::Packet*>(static_cast<void*>(buffer_))));
    return std::chrono::system_clock::time_point(since_1970);
}

}  // namespace bowline
