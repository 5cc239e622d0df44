// Message::arrival_time(). A Message has no room for the time, so this looks for the packet that brought the message.
// A message without a packet gets the time that a poll has noted.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>

#include "bowline/message.hpp"
#include "dataplane/log/layout.hpp"
#include "dataplane/multicast/delivery_queue.hpp"
#include "dataplane/pool/pool_cache.hpp"
#include "dataplane/topics/mailbox.hpp"
#include "dataplane/topics/shared_state.hpp"
#include "engine/state.hpp"
#include "engine/topics/topics.hpp"
#include "engine/transport/driver.hpp"
#include "os/wall_clock.hpp"
#include "protocol/packet.hpp"
#include "protocol/topics/frames.hpp"
#include "topics/common/item.hpp"
#include "topics/poll/manager.hpp"
#include "topics/subscribe/feed.hpp"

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
    if (packet != nullptr && !dataplane::is_record(packet) && &peer != &engine.peers.back()) {
        return arrival_of_packet(engine, packet);
    }
    const detail::Group* const group = peer.poller->batch.group;
    return group != nullptr ? group->polled_ns : engine.polled_ns;
}

/// The time of the first of the publisher's packets for whose frames `matches` is true. It looks only at those that
/// have been read and not released, which are the few of one refill.
template <typename Matches>
std::optional<std::int64_t> find_topic_arrival(const detail::EngineState& engine, const topics::TopicManager& manager,
                                               dataplane::PeerIndex publisher, Matches matches) {
    const dataplane::topics::SharedState& shared = manager.shared_state();
    const dataplane::topics::Mailbox* const mailbox =
        publisher < shared.spread.peers() ? shared.mailbox(publisher) : nullptr;
    if (mailbox == nullptr) {
        return std::nullopt;
    }
    // The poll may have stopped inside the next packet.
    const std::uint64_t end = std::min(manager.mailboxes().stream_read(publisher) + 1, mailbox->published());
    for (std::uint64_t at = mailbox->consumed(); at < end; ++at) {
        if (matches(mailbox->content(at))) {
            return arrival_of_packet(engine, mailbox->ring.slot(at).packet);
        }
    }
    if (shared.multicast_context != nullptr) {
        const dataplane::multicast::DeliveryQueue& queue = shared.multicast_context->peer_state(publisher)->queue;
        for (std::uint64_t at = queue.released(); at < manager.mailboxes().multicast_read(publisher); ++at) {
            if (matches(queue.entry(at).content)) {
                return queue.arrival_ns(at);
            }
        }
    }
    return std::nullopt;
}

/// Whether one of the frames completes the topic's message `number`.
bool has_last_part(std::span<const std::byte> frames, protocol::topics::TopicId topic, std::uint64_t number) {
    while (const std::optional<protocol::topics::Frame> frame = protocol::topics::take_frame(frames)) {
        if (frame->kind == protocol::topics::FrameKind::part && frame->topic == topic && frame->a == number &&
            (frame->b & UINT32_MAX) + frame->bytes.size() == frame->b >> 32U) {
            return true;
        }
    }
    return false;
}

std::int64_t arrival_of_run(const detail::EngineState& engine, const topics::Item& run) {
    if (run.second != 0) {  // a copy that conflation has kept for that long
        return engine.topics_read_ns - static_cast<std::int64_t>(run.second);
    }
    const topics::TopicManager& manager = engine.topics.get()->manager();
    // The run of a replicated topic names this node, and its feed the replica.
    const topics::Feed& feed = manager.subscribing().feeds.all()[run.label - 1];
    const auto contains_run = [&](std::span<const std::byte> frames) {
        return std::less_equal()(frames.data(), run.bytes) && std::less()(run.bytes, frames.data() + frames.size());
    };
    if (const std::optional<std::int64_t> arrival = find_topic_arrival(engine, manager, feed.peer, contains_run)) {
        return *arrival;
    }
    const auto ends_run = [&](std::span<const std::byte> frames) {
        return has_last_part(frames, feed.topic, run.number);
    };
    return find_topic_arrival(engine, manager, feed.peer, ends_run).value_or(engine.topics_read_ns);
}

}  // namespace

std::optional<std::chrono::system_clock::time_point> Message::arrival_time() const {
    const detail::EngineState& engine = *peer_.state_->engine;
    if (engine.config.arrival_times == Config::ArrivalTimes::off) {
        return std::nullopt;
    }
    const engine::Topics* const topics = engine.topics.get();
    const topics::Item* const run = topics != nullptr ? topics->item_of(buffer_) : nullptr;
    const std::chrono::nanoseconds since_1970(
        run != nullptr
            ? arrival_of_run(engine, *run)
            : arrival_of_unicast(*peer_.state_, static_cast<protocol::Packet*>(static_cast<void*>(buffer_))));
    return std::chrono::system_clock::time_point(since_1970);
}

}  // namespace bowline
