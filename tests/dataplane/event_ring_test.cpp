#include "dataplane/event_ring.hpp"

#include <gtest/gtest.h>

namespace bowline::dataplane {
namespace {

using Kind = PeerEvent::Kind;

/// The oldest event, if it is due at `position`.
bool front(const EventRing& ring, std::uint64_t position, PeerEvent& event) {
    event = ring.at(ring.popped());
    return ring.is_due(ring.popped(), position);
}

TEST(EventRing, HandsOutWhatWasPushedInOrder) {
    EventRing ring;
    ASSERT_TRUE(ring.try_push({.first = UINT64_MAX, .kind = Kind::up}, 0));
    ASSERT_TRUE(ring.try_push({.first = 7, .last = 7, .kind = Kind::undelivered, .certain = true}, 0));
    ASSERT_TRUE(ring.try_push({.first = UINT64_MAX - 9, .last = UINT64_MAX - 1, .kind = Kind::undelivered}, 0));
    ASSERT_TRUE(ring.try_push({.kind = Kind::down, .down = DownReason::excluded}, 0));
    PeerEvent event;
    ASSERT_TRUE(front(ring, 0, event));
    EXPECT_EQ(event.first, UINT64_MAX);
    EXPECT_EQ(event.last, 0U);
    EXPECT_EQ(event.kind, Kind::up);
    ring.pop_before(ring.popped() + 1);
    ASSERT_TRUE(front(ring, 0, event));
    EXPECT_EQ(event.first, 7U);
    EXPECT_EQ(event.last, 7U);
    EXPECT_TRUE(event.certain);
    ring.pop_before(ring.popped() + 1);
    ASSERT_TRUE(front(ring, 0, event));
    EXPECT_EQ(event.first, UINT64_MAX - 9);
    EXPECT_EQ(event.last, UINT64_MAX - 1);
    EXPECT_EQ(event.kind, Kind::undelivered);
    EXPECT_FALSE(event.certain);
    ring.pop_before(ring.popped() + 1);
    ASSERT_TRUE(front(ring, 0, event));
    EXPECT_EQ(event.kind, Kind::down);
    EXPECT_EQ(event.down, DownReason::excluded);
    ring.pop_before(ring.popped() + 1);
    EXPECT_FALSE(front(ring, 0, event));
}

TEST(EventRing, TakesItsCapacityAndNotOneMore) {
    EventRing ring;
    PeerEvent event;
    for (std::uint64_t round = 0; round < 3; ++round) {
        for (std::size_t i = 0; i < kPeerEvents; ++i) {
            EXPECT_EQ(ring.free(), kPeerEvents - i);
            EXPECT_TRUE(ring.try_push({.first = i, .kind = Kind::up}, 0));
        }
        EXPECT_FALSE(ring.try_push({.kind = Kind::up}, 0));
        for (std::size_t i = 0; i < kPeerEvents; ++i) {
            ASSERT_TRUE(front(ring, 0, event));
            EXPECT_EQ(event.first, i);
            ring.pop_before(ring.popped() + 1);
        }
    }
}

TEST(EventRing, AnEventWaitsForItsPositionWhereverTheNumbersWrap) {
    constexpr std::uint64_t farthest = EventRing::kReachPkts - 1;
    for (const std::uint64_t position : {farthest, std::uint64_t{1} << 24U, (std::uint64_t{1} << 32U) + 5}) {
        EventRing ring;
        PeerEvent event;
        ASSERT_TRUE(ring.try_push({.kind = Kind::restarted}, position));
        EXPECT_FALSE(front(ring, position - farthest, event));
        EXPECT_FALSE(front(ring, position - 1, event));
        EXPECT_TRUE(front(ring, position, event));
        EXPECT_TRUE(front(ring, position + 1, event));
    }
}

}  // namespace
}  // namespace bowline::dataplane
