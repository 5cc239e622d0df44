#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "protocol/topics/frames.hpp"

namespace bowline::dataplane::topics {

/// Tells the readers on other threads and in other processes which of a node's topics to look at. They poll a log while
/// LogView::is_polled(), and hear here when another one becomes so. The publisher keeps those logs few.
/// All zeros to begin with. The publishing thread writes; any thread or process reads.
struct ActivityRing {
    static constexpr std::size_t kPlaces = protocol::topics::kTopicsMax;

    void announce(protocol::topics::TopicId topic) {
        const std::uint64_t place = count.load(std::memory_order_relaxed);
        topics[place % kPlaces].store(topic, std::memory_order_release);
        count.store(place + 1, std::memory_order_release);
    }

    std::atomic<std::uint64_t> count;
    std::array<std::atomic<protocol::topics::TopicId>, kPlaces> topics;
};

/// One reader's place in an ActivityRing.
class ActivityReader {
public:
    ActivityReader() = default;
    explicit ActivityReader(const ActivityRing& activity_ring)
        : activity_ring_(&activity_ring), seen_(activity_ring.count.load(std::memory_order_acquire)) {}

    [[nodiscard]] bool has_news() const { return activity_ring_->count.load(std::memory_order_acquire) != seen_; }
    /// Calls `look(topic)` for each that has been announced, or for all if there were too many.
    template <typename Look>
    void take_news(Look&& look) {
        const std::uint64_t count = activity_ring_->count.load(std::memory_order_acquire);
        if (count == seen_) [[likely]] {
            return;
        }
        for (std::uint64_t place = seen_; place != count && count - seen_ < ActivityRing::kPlaces; ++place) {
            const std::size_t topic =
                activity_ring_->topics[place % ActivityRing::kPlaces].load(std::memory_order_acquire);
            look(static_cast<protocol::topics::TopicId>(topic % ActivityRing::kPlaces));
        }
        if (activity_ring_->count.load(std::memory_order_acquire) - seen_ >= ActivityRing::kPlaces) {
            for (protocol::topics::TopicId topic = 0; topic < ActivityRing::kPlaces; ++topic) {
                look(topic);
            }
        }
        seen_ = count;
    }

private:
    const ActivityRing* activity_ring_ = nullptr;
    std::uint64_t seen_ = 0;
};

}  // namespace bowline::dataplane::topics
