// Links with a rate and a buffer. Datagrams show them without any congestion control or repair.
#include "two_nodes.hpp"

namespace bowline::testing {
namespace {

struct SlowLink : ::testing::Test {
    static constexpr const char* kLine = "239.1.1.1:3000";
    static constexpr std::uint64_t kPacketEachMs = 8'000'000;  ///< in bit/s, for 1,000 bytes on the wire
    using Times = std::vector<std::int64_t>;

    SlowLink() {
        listen("x", at_x);
        listen("y", at_y);
        world.run_for(100ms);
    }
    /// Notes when each datagram arrives, in milliseconds since the burst.
    void listen(const std::string& name, Times& times) {
        Config config{.name = name, .device = "udp", .address = "10.0.0.1"};
        config.ingests = {{.topic = name, .lines = {kLine}}};
        config.ingests.front().format = "none";
        world.start(config, [&, name](Engine& engine) {
            reader_of(name)(engine);
            return [&](const Message& /*datagram*/) { times.push_back((world.elapsed() - began) / 1ms); };
        });
    }
    static FaultSpec from_datagrams_to(const std::string& node, std::uint64_t bits_per_second,
                                       std::uint64_t buffer_bytes = 1'000'000) {
        return {.kind = BOWLINE_FAULT_SLOW_LINK,
                .nodes = {"datagrams"},
                .others = {node},
                .bits_per_second = bits_per_second,
                .buffer_bytes = buffer_bytes};
    }
    void send_burst(int count) {
        began = world.elapsed();
        for (int sent = 0; sent != count; ++sent) {
            world.send_datagram(kLine, std::vector<std::byte>(1000 - 66));
        }
        world.run_for(200ms);
    }

    Times at_x;
    Times at_y;
    std::chrono::nanoseconds began{};
    World world;
};

TEST_F(SlowLink, PacketsWaitForItsRateAndOverflowItsBuffer) {
    const auto slow = world.begin_fault(from_datagrams_to("x", kPacketEachMs, 3000));
    send_burst(5);
    EXPECT_THAT(at_y, ElementsAre(0, 0, 0, 0, 0));
    EXPECT_EQ(world.faults().at(0).dropped, 2);
    world.end_fault(slow);
    send_burst(1);
    EXPECT_THAT(at_x, ElementsAre(1, 2, 3, 0));
}

TEST_F(SlowLink, MulticastPassesTheCardOnceAndThenEachPortAndLink) {
    world.begin_fault(from_datagrams_to("*", kPacketEachMs));
    world.begin_fault(from_datagrams_to("y", kPacketEachMs / 2));
    world.set_link("*", "y", {.delay = 10ms});
    send_burst(3);
    EXPECT_THAT(at_x, ElementsAre(1, 2, 3));
    EXPECT_THAT(at_y, ElementsAre(13, 15, 17));
}

TEST_F(SlowLink, APolicerPassesABurstAtOnceAndDropsTheRest) {
    FaultSpec policer = from_datagrams_to("x", kPacketEachMs, 0);
    policer.burst_bytes = 3000;
    world.begin_fault(policer);
    send_burst(5);
    EXPECT_THAT(at_x, ElementsAre(0, 0, 0));
}

TEST_F(SlowLink, ItsLossAndJitterAreTheSameForAllReceivers) {
    FaultSpec fault = from_datagrams_to("*", kPacketEachMs * 1000);
    fault.share = 0.5;
    fault.time = 20ms;
    world.begin_fault(fault);
    send_burst(100);
    EXPECT_EQ(at_x.size(), at_y.size());
    ASSERT_NEAR(static_cast<double>(at_x.size()), 50, 20);
    EXPECT_NEAR(static_cast<double>(at_x.back()), 18, 2);
}

TEST_F(SlowLink, ADelayWithAShareLeavesTheOtherPacketsAlone) {
    world.begin_fault({.kind = BOWLINE_FAULT_DELAY, .nodes = {"x"}, .share = 0.3, .time = 100ms});
    send_burst(100);
    EXPECT_EQ(at_x.size(), 100);
    EXPECT_NEAR(static_cast<double>(std::ranges::count(at_x, 0)), 70, 15);
}

TEST_F(SlowLink, ACrashedProgramSendsNoDatagram) {
    world.start(node("exchange"), [&](Engine& /*engine*/) {
        return Steps{[&] {
            world.send_datagram(kLine, std::vector<std::byte>(8));
            world.crash_point("sent one");
            world.send_datagram(kLine, std::vector<std::byte>(8));
        }};
    });
    world.begin_fault({BOWLINE_FAULT_CRASH_IN_STEP, {"exchange"}});
    world.run_for(1s);
    EXPECT_EQ(at_x.size(), 1);
}

TEST_F(TwoNodes, AllSendersShareAReceiversPort) {
    const auto c = world.start(node("c"));
    world.run_for(100ms);
    world.begin_fault({.kind = BOWLINE_FAULT_SLOW_LINK,
                       .nodes = {"*"},
                       .others = {"b"},
                       .bits_per_second = 800'000'000,
                       .buffer_bytes = 1'000'000});
    const auto before = world.elapsed();
    const std::string message(50'000, 'x');  // half a millisecond
    send(message);
    ASSERT_TRUE(c.engine().peer("b")->send(message).accepted());
    ASSERT_TRUE(arrives(2));
    EXPECT_EQ((world.elapsed() - before) / 1ms, 1);
}

}  // namespace
}  // namespace bowline::testing
