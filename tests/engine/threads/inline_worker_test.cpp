#include <chrono>
#include <cstdint>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "engine/state.hpp"
#include "tests/await.hpp"
#include "tests/engine/engine_counter.hpp"
#include "tests/engine/topics/nodes.hpp"

namespace bowline::tests {
namespace {

class PollOnATimer : public Topics {};
INSTANTIATE_TEST_SUITE_P(Ways, PollOnATimer,
                         testing::Combine(testing::Values(Config::Mode::inline_),
                                          testing::Values(TopicWay::host_stream, TopicWay::udp)),
                         name_of_way);

TEST_P(PollOnATimer, OnePollReadsAndSendsTheHeartbeatsOfTheWholePause) {
    constexpr std::uint64_t kBacklog = 48;  // more than a burst, and less than a ring in shared memory holds
    const auto beating = [&](const char* name) {
        Config config = config_of(name);
        config.set_heartbeat(std::chrono::milliseconds(1));
        std::erase_if(config.peers, [](const PeerConfig& peer) { return peer.name == "c"; });
        return config;
    };
    b.reset();
    a.emplace(beating("a"));
    b.emplace(beating("b"));
    ASSERT_TRUE(until([&] { return a->engine.peer("b")->status().up && b->engine.peer("a")->status().up; }));
    const auto growth_of = [](Engine& node, const char* name) {
        return [&node, name, before = engine_counter(node, name)] { return engine_counter(node, name) - before; };
    };
    const auto due = growth_of(a->engine, "control_heartbeats");
    const auto arrived = growth_of(b->engine, "tx_packets");
    const auto sent = growth_of(a->engine, "tx_packets");
    const auto read = growth_of(a->engine, "rx_packets");
    ASSERT_TRUE(await_true([&] {
        b->engine.poll(*b);
        return due() > kBacklog && arrived() > kBacklog;
    }));
    a->engine.poll(*a);
    EXPECT_GE(sent(), kBacklog);
    EXPECT_GE(read(), kBacklog);
}

class BusyPolling : public Topics {
protected:
    /// Polls often enough for glances to begin, also after a wait.
    void spin() {
        for (int i = 0; i < 300; ++i) {
            a->engine.poll(*a);
        }
    }
    void exchange() {
        Peer peer = *a->engine.peer("b");
        ASSERT_TRUE(until([&] { return peer.status().up; }));
        const std::uint64_t number = peer.send(numbered(1, 8)).number;
        ASSERT_TRUE(until([&] { return peer.status().handled == number; }));
    }
};
INSTANTIATE_TEST_SUITE_P(Ways, BusyPolling,
                         testing::Combine(testing::Values(Config::Mode::inline_),
                                          testing::Values(TopicWay::shared_log)),
                         name_of_way);

// Guards R13.
TEST_P(BusyPolling, AMessageThatExpiresBetweenTwoPollsDoesNotLeave) {
    Config config = config_of("a");
    config.set_expire_after(std::chrono::milliseconds(100));
    a.emplace(config);
    exchange();
    Peer peer = *a->engine.peer("b");
    spin();
    const std::uint64_t number = peer.send(numbered(2, 8)).number;
    std::this_thread::sleep_for(config.expire_after());
    EXPECT_TRUE(await_true([&] {
        bool is_reported = false;
        a->engine.poll([](const Message& /*message*/) {},
                       [&](const Event& event) {
                           is_reported =
                               is_reported || (event.kind == Event::Kind::undelivered && event.last == number &&
                                               event.certainty == Certainty::undelivered);
                       });
        return is_reported;
    }));
}

TEST_P(BusyPolling, WaitingStopsBeingAReasonAndCanBeginAgain) {
    exchange();
    const polling::Reasons& reasons = detail::Access::state(a->engine).owner.batch.reasons;
    for (std::uint64_t round = 1; round <= 2; ++round) {
        ASSERT_TRUE(until([&] { return a->engine.wait_for({}).status == WaitStatus::timed_out; }));
        EXPECT_TRUE(reasons.has(polling::Reason::waiting));
        ASSERT_TRUE(b->engine.peer("a")->send_now(numbered(round, 8)));
        EXPECT_TRUE(a->engine.wait_for(std::chrono::seconds(10)).ready());
        spin();
        EXPECT_FALSE(reasons.any());
    }
    ASSERT_TRUE(a->engine.descriptor());
    spin();
    EXPECT_TRUE(reasons.has(polling::Reason::waiting));
}

}  // namespace
}  // namespace bowline::tests
