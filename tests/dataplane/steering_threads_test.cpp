// Workers forward packets to each other, each on its own thread. Also meant for ThreadSanitizer.
#include <array>
#include <atomic>
#include <chrono>
#include <memory>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "dataplane/steering_port.hpp"
#include "steered_frames.hpp"

namespace bowline::dataplane {
namespace {

constexpr std::uint16_t kWorkers = 3;
constexpr std::uint16_t kPeers = 6;
constexpr std::uint32_t kRounds = 1000;  // a round is one packet per peer on every queue
constexpr auto kPatience = std::chrono::seconds(120);

/// What one worker's thread has seen.
struct Seen {
    std::uint64_t foreign = 0;
    std::uint64_t disordered = 0;
    /// Rounds received, per queue and peer.
    std::array<std::array<std::uint32_t, kPeers>, kWorkers> rounds{};
};

/// Encodes a frame's queue, peer and round as its seqno.
std::uint32_t mark(std::uint32_t queue, std::uint32_t peer, std::uint32_t round) {
    return (round * kWorkers + queue) * kPeers + peer;
}

TEST(SteeringPortThreads, EveryPacketReachesItsWorkerOnceAndInTheOrderOfItsQueue) {
    HandOver ways(Spread(kWorkers, kPeers));
    Wire out(4);
    std::vector<std::unique_ptr<Wire>> in;
    std::vector<std::unique_ptr<SteeringPort<TestPort>>> ports;
    for (std::uint16_t i = 0; i < kWorkers; ++i) {
        in.push_back(std::make_unique<Wire>(64));
        // A packet ends up in the pool of the port that frees it, so each pool must cover all its queue's traffic.
        ports.push_back(std::make_unique<SteeringPort<TestPort>>(ways, i, kRounds * kPeers, out, *in.back()));
    }
    std::array<Seen, kWorkers> seen{};
    std::atomic<std::uint64_t> taken{0};
    const std::uint64_t all = std::uint64_t{kRounds} * kPeers * kWorkers;
    const auto deadline = std::chrono::steady_clock::now() + kPatience;
    const auto work = [&](std::uint16_t self) {
        std::array<Packet*, 32> packets{};
        while (taken.load(std::memory_order_relaxed) < all && std::chrono::steady_clock::now() < deadline) {
            const std::uint16_t count = ports[self]->rx_burst(packets.data(), 32);
            for (std::uint16_t i = 0; i < count; ++i) {
                const std::uint32_t was = mark_of(ports[self]->rx_frame(packets[i]));
                const std::uint32_t peer = was % kPeers;
                std::uint32_t& round = seen[self].rounds[was / kPeers % kWorkers][peer];
                seen[self].foreign += ways.spread().owner(static_cast<PeerIndex>(peer)) == self ? 0U : 1U;
                seen[self].disordered += was / kPeers / kWorkers == round ? 0U : 1U;
                ++round;
                ports[self]->free(packets[i]);
            }
            taken.fetch_add(count, std::memory_order_relaxed);
            if (count == 0) {
                std::this_thread::yield();
            }
        }
    };
    std::vector<std::thread> threads;
    for (std::uint16_t self = 0; self < kWorkers; ++self) {
        threads.emplace_back(work, self);
    }
    // The network. It waits for the workers, so that no ring between them overflows.
    for (std::uint32_t round = 0; round < kRounds; ++round) {
        const std::uint64_t sent = std::uint64_t{round} * kPeers * kWorkers;
        while (sent > taken.load(std::memory_order_relaxed) + 200 && std::chrono::steady_clock::now() < deadline) {
            std::this_thread::yield();
        }
        for (std::uint16_t queue = 0; queue < kWorkers; ++queue) {
            for (std::uint16_t peer = 0; peer < kPeers; ++peer) {
                const WireFrame frame = steered_frame(protocol::wire::Type::data, static_cast<std::uint16_t>(2 * peer),
                                                      mark(queue, peer, round));
                while (!in[queue]->try_push(frame) && std::chrono::steady_clock::now() < deadline) {
                    std::this_thread::yield();
                }
            }
        }
    }
    for (std::thread& thread : threads) {
        thread.join();
    }
    EXPECT_EQ(taken.load(), all);
    for (std::uint16_t self = 0; self < kWorkers; ++self) {
        EXPECT_EQ(seen[self].foreign, 0U);
        EXPECT_EQ(seen[self].disordered, 0U);
        EXPECT_EQ(ports[self]->steering().refused, 0U);
        EXPECT_EQ(ports[self]->steering().from_queue, std::uint64_t{kRounds} * kPeers);
        EXPECT_EQ(ports[self]->steering().handed_over, std::uint64_t{kRounds} * kPeers / kWorkers * (kWorkers - 1));
    }
}

}  // namespace
}  // namespace bowline::dataplane
