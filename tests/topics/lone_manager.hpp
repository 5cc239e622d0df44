#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/large_buffer.hpp"
#include "dataplane/topics/scheduler.hpp"
#include "dataplane/topics/shared_state.hpp"
#include "encoded_frame.hpp"
#include "protocol/check.hpp"
#include "protocol/topics/frames.hpp"
#include "protocol/wire/decoded.hpp"
#include "protocol/wire/header.hpp"
#include "topic_worker.hpp"
#include "topics/poll/manager.hpp"

namespace bowline::topics::test {

/// A topic manager and its worker, with one peer, whose packets the caller makes up.
class LoneManager final : public Neighbours {
public:
    static constexpr std::uint16_t kPacketBytes = TopicWorker::kPacketBytes;
    static constexpr dataplane::topics::LogShape kShape{
        .history_bytes = 64U << 10U, .keys_max = 8, .keyed_message_max = 1000};

    explicit LoneManager(std::optional<dataplane::multicast::Setup> groups = std::nullopt,
                         std::size_t device_packet_bytes = kPacketBytes)
        : shared_state(dataplane::Spread(1, 1), device_packet_bytes, activity_ring, std::move(groups)) {
        associate(1);
    }

    void associate(std::uint64_t incarnation) {
        worker.associate(now, 0, incarnation);
        seqno = cum_ack = 1;
    }
    /// The topic "own". Once only.
    Topic& publish(bool holds) {
        return manager.publish(now, "own", {.shape = kShape, .hold_for = {}, .hold_for_all = holds}, memory_.bytes(),
                               1);
    }

    /// The peer's next packet.
    void receive_bytes(std::span<const std::byte> frames) {
        std::vector<std::byte> packet(protocol::wire::kHeaderBytes);
        protocol::wire::encode({.type = protocol::wire::Type::topic_data,
                                .flags = protocol::wire::kFlagAck,
                                .seqno = seqno,
                                .cum_ack = cum_ack,
                                .timestamp = timestamp,
                                .window = window},
                               packet.data());
        packet.insert(packet.end(), frames.begin(), frames.end());
        seqno += protocol::wire::decode(packet) ? 1U : 0U;
        worker.receive(now, 0, packet);
    }
    template <typename Typed>
    void receive(const Typed& frame) {
        receive_bytes(encoded(frame).bytes());
    }

    /// The worker's turn. All that it sends must be well-formed.
    void send() {
        const auto check = [this](PeerIndex /*peer*/, std::span<const std::byte> packet) {
            const auto segment = protocol::wire::decode(packet);
            BOWLINE_CHECK(static_cast<bool>(segment));
            longest_sent = std::max(longest_sent, packet.size());
            const protocol::wire::Type type = segment->header.type;
            std::span<const std::byte> frames =
                type != protocol::wire::Type::cast_report ? segment->content : std::span<const std::byte>();
            cum_ack += type == protocol::wire::Type::topic_data && segment->header.seqno == cum_ack ? 1U : 0U;
            while (const std::optional<protocol::topics::Frame> frame = protocol::topics::take_frame(frames)) {
                sent_kinds.push_back(frame->kind);
            }
            BOWLINE_CHECK(frames.empty());
        };
        while (worker.send(now, check)) {
        }
        scheduler.check_invariants();
    }
    /// A few turns of both threads. The bytes of the items are no longer valid.
    std::vector<Item> poll() {
        std::vector<Item> all;
        for (int turn = 0; turn < 4; ++turn) {
            const std::span<const Item> items = manager.collect(now, SIZE_MAX);
            all.insert(all.end(), items.begin(), items.end());
            manager.confirm(now, items.size());
            manager.check_invariants();
            send();
        }
        return all;
    }

    Answer share(PeerIndex /*peer*/, protocol::topics::TopicId /*topic*/, std::uint64_t /*epoch*/) override {
        return {.shared = shared};
    }

    protocol::Time now = protocol::Time() + protocol::Duration::s(1);
    std::optional<SharedLog> shared;  ///< for whichever topic is asked for
    std::string_view peer_name = "peer";
    std::uint32_t seqno = 1;
    std::uint32_t cum_ack = 1;
    std::uint32_t timestamp = 0;
    std::uint16_t window = TopicWorker::kWindow;
    std::size_t longest_sent = 0;  ///< bytes of a packet
    std::vector<protocol::topics::FrameKind> sent_kinds;
    dataplane::topics::ActivityRing activity_ring{};
    dataplane::topics::SharedState shared_state;
    dataplane::topics::TopicScheduler scheduler{shared_state, 0, TopicWorker::settings()};
    TopicWorker worker{scheduler, shared_state.spread, 0};
    TopicManager manager{shared_state, *this, [this](PeerIndex peer) { return peer == 0 ? peer_name : "self"; }};

private:
    dataplane::LargeBuffer memory_{kShape.bytes()};
};

}  // namespace bowline::topics::test
