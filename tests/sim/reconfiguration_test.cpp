// Tests removing a peer from a node's configuration and adding it back. The oracle checks that every message is
// delivered once and in order, or reported.
#include "pair.hpp"

namespace bowline::sim {
namespace {

using protocol::wire::Type;

TEST(Reconfiguration, MessagesGoOnWhereTheyWereWhenAPeerIsBack) {
    Pair pair;
    pair.meet();
    constexpr std::uint64_t count = 20'000;
    pair.b().send({.to = kA, .count = count, .persistent = true});
    pair->run_for(Duration::us(200));
    const std::uint64_t before = pair.delivered();
    ASSERT_GT(before, 0U);
    ASSERT_LT(before, count);
    pair.b().set_configured(kA, false);
    pair->run_for(Duration::ms(100));
    EXPECT_FALSE(pair.a().settled_with(kB));
    const std::uint64_t meanwhile = pair.delivered();
    EXPECT_LT(meanwhile, count);
    pair.b().set_configured(kA, true);
    pair.finish();
    EXPECT_EQ(pair.delivered(), count);
    EXPECT_EQ(pair->oracle().reported(), 0U);
}

TEST(Reconfiguration, WhatIsOwedToARemovedPeerIsReportedAfterTheRetainTime) {
    Pair pair;
    pair.meet();
    pair.network().link(kB, kA).cut = true;
    pair.b().send({.to = kA, .count = 10});
    pair->run_for(Duration::us(100));
    pair.b().set_configured(kA, false);
    pair->run_for(Duration::ms(1));
    pair.network().link(kB, kA).cut = false;
    const auto greetings = [&] { return pair.sent(kB, Type::hello) + pair.sent(kB, Type::hello_ack); };
    const std::uint64_t greeted = greetings();
    pair->run_for(protocol::Settings().retain_time + Duration::s(1));
    ASSERT_EQ(pair->failure(), "");
    EXPECT_EQ(pair->oracle().reported(), 10U);
    EXPECT_EQ(pair.b().worker().data_packets(), 0U) << "their packets are for others";
    EXPECT_EQ(greetings(), greeted) << "it is neither greeted nor answered";
    pair.b().set_configured(kA, true);
    pair.b().send({.to = kA, .count = 5, .persistent = true});
    pair.finish();
    EXPECT_EQ(pair.delivered(), 5U);
}

TEST(Reconfiguration, AgainAndAgainWhileEachSendsOverALossyNetwork) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        Pair pair(seed);
        Link link;
        link.loss = 50'000;
        pair->set_links(link);
        for (int round = 0; round < 10; ++round) {
            for (const NodeId node : {kA, kB}) {
                pair->node(node).send({.to = node == kA ? kB : kA, .count = 50, .size_max = 3000, .persistent = true});
            }
            const NodeId node = (seed + static_cast<std::uint64_t>(round)) % 3 == 0 ? kA : kB;
            const NodeId other = node == kA ? kB : kA;
            pair->run_for(Duration::us(static_cast<std::int64_t>(100 + 977 * seed % 1500) * (round + 1)));
            pair->node(node).set_configured(other, false);
            pair->run_for(Duration::us(round % 2 == 0 ? 1 : 20'000));
            pair->node(node).set_configured(other, true);
            ASSERT_EQ(pair->failure(), "") << "seed " << seed;
        }
        pair.finish(Duration::s(60));
        ASSERT_FALSE(HasFailure()) << "seed " << seed;
        EXPECT_GT(pair.delivered(), 0U);
    }
}

}  // namespace
}  // namespace bowline::sim
