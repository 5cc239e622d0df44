// What multicast costs a publisher and how soon it repairs, on the simulated network: the same figures on every
// machine.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "members.hpp"
#include "sim/node_counters.hpp"
#include "sim/simulation.hpp"

namespace bowline::sim {
namespace {

/// Node 0 publishes. Its subscribers know only it, so that a hundred of them need not meet each other.
class Crowd {
public:
    explicit Crowd(NodeId subscribers, MulticastConfig multicast = {.a = MulticastConfig::A::on})
        : sim_(1, configs(subscribers, multicast), arena_) {
        sim_.run_for(Duration());
        std::vector<control::MemberEntry> all;
        for (NodeId id = 1; id <= subscribers; ++id) {
            all.push_back(entry_of(sim_, id, 1));
            sim_.node(id).set_members({entry_of(sim_, 0, 1)});
            sim_.node(id).use_topics({.kind = TopicDeed::Kind::subscribe, .name = "md"});
        }
        sim_.node(0).set_members(all);
        sim_.node(0).use_topics({.kind = TopicDeed::Kind::open, .name = "md", .history_bytes = 4U << 20U});
        sim_.run_for(Duration::ms(60));
        EXPECT_EQ(count("multicast_returns"), multicast.a == MulticastConfig::A::on ? subscribers : 0U);
        sim_.network().set_observer([this](const FrameInfo& frame, Outcome /*outcome*/) {
            // A frame for the group is seen once for each receiver.
            const bool is_copy = frame.to != 1 && protocol::wire::MacAddress::load(frame.bytes.data()).is_multicast();
            wire_bytes_ += frame.from == 0 && !is_copy ? frame.bytes.size() + kAroundAFrame : 0;
        });
    }

    template <typename Change>
    void change_links(Change&& change) {
        for (NodeId id = 1; id < sim_.size(); ++id) {
            change(sim_.network().link(0, id));
        }
    }
    /// Returns how long it takes until all have them all.
    Duration publish(std::uint64_t messages, std::uint32_t size, Duration every = {}) {
        const Time start = sim_.clock().now();
        const TopicOracle& oracle = sim_.topics().oracle;
        const std::uint64_t due = oracle.delivered() + messages * (sim_.size() - 1);
        sim_.node(0).use_topics(
            {.kind = TopicDeed::Kind::publish, .name = "md", .count = messages, .size = size, .every = every});
        EXPECT_TRUE(sim_.run_while_not(Duration::s(2), [&] { return oracle.delivered() == due; })) << sim_.failure();
        return sim_.clock().now() - start;
    }
    /// Lets the last beats, reports and words of progress pass.
    void rest() { sim_.run_for(Duration::ms(150)); }

    Simulation* operator->() { return &sim_; }
    [[nodiscard]] std::uint64_t count(const char* name) const { return counter_of(sim_.node(0), name, std::nullopt); }
    /// All that the publisher has put on the wire since its subscribers have joined.
    [[nodiscard]] double wire_bytes() const { return static_cast<double>(wire_bytes_); }

private:
    static constexpr std::size_t kAroundAFrame = 24;  // preamble, FCS and gap

    static std::vector<NodeConfig> configs(NodeId subscribers, const MulticastConfig& multicast) {
        std::vector<NodeConfig> nodes(subscribers + 1U);
        for (std::size_t id = 0; id < nodes.size(); ++id) {
            nodes[id].name = "n" + std::to_string(id);
            nodes[id].discovers = true;
            nodes[id].multicast = multicast;
            nodes[id].full_windows = 1;
            nodes[id].pool_packets = id == 0 ? 1024 : 256;
            nodes[id].data_packets_max = 64;
            nodes[id].settings.message_max = 4096;
        }
        return nodes;
    }

    Arena arena_;
    Simulation sim_;
    std::uint64_t wire_bytes_ = 0;
};

double wire_bytes_of_a_feed(Crowd&& crowd, Ppm loss) {
    crowd.change_links([loss](Link& link) { link.loss = loss; });
    crowd.publish(1500, 1300, Duration::us(20));
    crowd.rest();
    return crowd.wire_bytes();
}

// Guards R27.
TEST(Multicast, SixteenSubscribersCostThePublisherLittleMoreThanOne) {
    const double one = wire_bytes_of_a_feed(Crowd(1, {}), 0);
    const double sixteen = wire_bytes_of_a_feed(Crowd(16), 0);
    const double with_loss = wire_bytes_of_a_feed(Crowd(16), kAlways / 100);
    fmt::print("bytes against one unicast subscriber: {:.3f}, and {:.3f} at 1% loss\n", sixteen / one, with_loss / one);
    EXPECT_LE(sixteen, 1.1 * one);
    EXPECT_LE(with_loss, 1.35 * one);
    EXPECT_GE(with_loss, 1.1 * one) << "each loss needs a repair";
}

/// Line A loses one message of a sparse stream for all. Returns how much later than usual the last of them has it.
Duration delay_by_a_loss(Crowd& crowd) {
    const Duration usual = crowd.publish(1, 64);
    crowd.rest();
    crowd.change_links([](Link& link) { link.groups.line_loss[0] = kAlways; });
    crowd->at(crowd->clock().now() + Duration::us(50),
              [&crowd] { crowd.change_links([](Link& link) { link.groups.line_loss[0] = 0; }); });
    return crowd.publish(1, 64) - usual;
}

// Guards R26.
TEST(Multicast, ALossInASparseStreamIsRepairedWithinAMillisecond) {
    Crowd crowd(16);
    const Duration delay = delay_by_a_loss(crowd);
    fmt::print("repaired {} us late\n", delay.ns() / 1000);
    EXPECT_LT(delay, Duration::us(300));
    EXPECT_EQ(crowd.count("multicast_tx_repairs"), 16U);
    EXPECT_EQ(crowd.count("multicast_tx_shared_repairs"), 1U);
}

// Guards R24.
TEST(Multicast, WithTwoLinesALossDelaysNothing) {
    Crowd crowd(4, {.a = MulticastConfig::A::on, .b = MulticastConfig::B::on});
    EXPECT_EQ(delay_by_a_loss(crowd).ns(), 0);
    crowd.rest();
    EXPECT_EQ(crowd.count("multicast_tx_repairs"), 0U);
    EXPECT_EQ(counter_of(crowd->node(1), "multicast_a_lost", std::nullopt), 1U);
}

// Guards R27.
TEST(Multicast, AHundredThatLoseTheSamePacketCauseNoStorm) {
    Crowd crowd(100);
    const std::uint64_t reports_before = crowd.count("multicast_rx_reports");
    crowd.change_links([](Link& link) { link.groups.shared_loss = kAlways; });
    crowd->at(crowd->clock().now() + Duration::us(50),
              [&crowd] { crowd.change_links([](Link& link) { link.groups.shared_loss = 0; }); });
    EXPECT_LT(crowd.publish(2, 1300, Duration::us(100)), Duration::ms(1));
    crowd.rest();
    fmt::print("{} repairs for {} reports\n", crowd.count("multicast_tx_repairs"),
               crowd.count("multicast_rx_reports") - reports_before);
    EXPECT_LE(crowd.count("multicast_tx_repairs"), 110U);
    EXPECT_LE(crowd.count("multicast_rx_reports") - reports_before, 300U);
    EXPECT_EQ(crowd.count("multicast_fallbacks"), 0U);
}

}  // namespace
}  // namespace bowline::sim
