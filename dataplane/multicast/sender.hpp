#pragma once

#include <cstddef>
#include <span>

#include "dataplane/deadline_wheel.hpp"
#include "dataplane/intrusive_queue.hpp"
#include "dataplane/multicast/channel.hpp"
#include "dataplane/multicast/context.hpp"
#include "dataplane/multicast/counters.hpp"
#include "dataplane/topics/activity_ring.hpp"
#include "dataplane/topics/ready_topics.hpp"
#include "protocol/multicast/pace.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/header_template.hpp"

namespace bowline::dataplane::multicast {

/// Sends all channels of a node, at a common rate and within the limits that the SubscriberTrackers set. Heartbeats
/// follow the last packet. They reveal its loss, and show a new subscriber that multicast reaches it (R26, R27). It
/// also sends the repairs that the Repairers have found to be shared.
///
/// Thread: the first worker's. Pure, and without heap.
class MulticastSender {
public:
    MulticastSender(MulticastContext& context, const topics::ActivityRing& activity_ring, Counters& counters);

    /// Without `ready`, it polls the logs.
    void begin_turn(protocol::Time now, topics::ReadyTopics* ready);
    /// Writes a whole packet and returns its size; 0 if none is due.
    std::size_t write_next(protocol::Time now, std::span<std::byte> out);
    /// The Ethernet, IP and UDP headers for the packet that was written last.
    [[nodiscard]] const protocol::wire::HeaderTemplate& headers() const { return *headers_; }
    /// Whether a stored packet is to be sent next: the last one on line B, or a repair.
    [[nodiscard]] bool has_pending_copy() const { return copy_of_ != nullptr; }
    /// When write_next() or begin_turn() next has work, unless a message is published or a demand changes.
    [[nodiscard]] protocol::Time deadline() const {
        return has_pending_copy() ? protocol::Time() : ready_.empty() ? heartbeats_.next() : pace_.free_at();
    }

private:
    void merge_demands(protocol::Time now, MulticastChannel& channel);
    void seek(MulticastChannel& channel, std::uint64_t number);
    [[nodiscard]] static bool may_send(const MulticastChannel& channel);
    [[nodiscard]] std::size_t pack(MulticastChannel& channel, std::span<std::byte> out);
    void schedule_heartbeat(protocol::Time now, MulticastChannel& channel, protocol::Duration gap);
    void on_heartbeat(protocol::Time now, MulticastChannel& channel);
    void take_repair();
    std::size_t write_repair(std::span<std::byte> out);
    void choose_headers(MulticastChannel& channel, std::size_t line);
    std::size_t write_header(MulticastChannel& channel, std::size_t line, PacketNumber packet, std::size_t bytes,
                             std::byte* out);

    MulticastContext& context_;
    Counters& counters_;
    topics::ActivityReader activity_ring_;
    protocol::multicast::Pace pace_;
    IntrusiveQueue<MulticastChannel, &MulticastChannel::watched> watched_;      ///< their logs may grow
    IntrusiveQueue<MulticastChannel, &MulticastChannel::ready> ready_;          ///< they may have a packet to send
    DeadlineWheel heartbeats_{protocol::topics::kTopicsMax, protocol::Time()};  ///< by topic
    const protocol::wire::HeaderTemplate* headers_ = nullptr;
    MulticastChannel* copy_of_ = nullptr;
    PacketNumber copy_packet_ = 0;
    bool is_copy_heartbeat_ = false;
    bool may_have_repairs_ = false;
    RepairSerial repair_serial_ = 0;  ///< not 0 while the copy is a repair
    std::size_t repair_line_ = 0;
};

}  // namespace bowline::dataplane::multicast
