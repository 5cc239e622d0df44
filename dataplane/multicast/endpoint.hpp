#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "dataplane/multicast/context.hpp"
#include "dataplane/multicast/counters.hpp"
#include "dataplane/multicast/packet_dispatcher.hpp"
#include "dataplane/multicast/sender.hpp"
#include "dataplane/multicast/subscriber_tracker.hpp"
#include "dataplane/topics/activity_ring.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane::multicast {

/// All multicast parts of one worker. It exists only if the node uses multicast.
///
/// Thread: the worker's, but any thread may read `counters`. Pure, and without heap.
class MulticastEndpoint {
public:
    MulticastEndpoint(MulticastContext& shared, std::uint16_t worker, const topics::ActivityRing& activity_ring)
        : context(shared), tracker(shared, worker, activity_ring, counters), dispatcher(shared, worker, counters) {
        if (worker == 0) {
            sender.emplace(shared, activity_ring, counters);
        }
    }

    /// `ready`: nullptr unless this is the publishing thread.
    void begin_turn(protocol::Time now, topics::ReadyTopics* ready) {
        tracker.begin_turn(now);
        if (sender) {
            sender->begin_turn(now, ready);
        }
        next_writer_ = 0;
    }
    [[nodiscard]] protocol::Time deadline() const {
        return earlier(earlier(tracker.deadline(), dispatcher.deadline()),
                       sender ? sender->deadline() : protocol::Time::never());
    }

    /// Writes the next packet. Multicast data, reports and repairs take turns in that order, so that none can starve
    /// another (R27).
    Outgoing write_next(protocol::Time now, std::span<std::byte> out) {
        constexpr unsigned kWriters = 3;
        if (sender && sender->has_pending_copy()) {
            return {kNoPeer, sender->write_next(now, out)};
        }
        if (deadline() > now) {
            next_writer_ = 0;
            return {};
        }
        Outgoing next;
        for (unsigned tries = 0; tries < kWriters && next.bytes == 0; ++tries) {
            const unsigned writer = next_writer_++ % kWriters;
            next = writer == 0   ? Outgoing{kNoPeer, sender ? sender->write_next(now, out) : 0}
                   : writer == 1 ? dispatcher.write_next(now, out)
                                 : tracker.write_next(now, out);
        }
        return next;
    }

    MulticastContext& context;
    Counters counters;
    SubscriberTracker tracker;
    PacketDispatcher dispatcher;
    std::optional<MulticastSender> sender;  ///< only the first worker has one

private:
    unsigned next_writer_ = 0;
};

}  // namespace bowline::dataplane::multicast
