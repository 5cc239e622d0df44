#include "control/named_peers.hpp"

#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "address_drills.hpp"
#include "named_bench.hpp"

namespace bowline::control::test {
namespace {

TEST(NamedPeers, APeerIsGreetedOnceItsNameIsResolvedAndThenLeftAlone) {
    NamedBench bench({named("a", "web", 7728)});
    bench.run_for(Duration::ms(100));
    EXPECT_TRUE(bench.frames.empty());
    bench.dns["web"] = {"10.0.0.2"};
    bench.pass(Duration::ms(10));
    ASSERT_FALSE(bench.sent(wire::Type::hello).empty());
    EXPECT_EQ(bench.sent(wire::Type::hello)[0]->parsed.dst_ip, ip("10.0.0.2"));
    EXPECT_EQ(bench.sent(wire::Type::hello)[0]->parsed.dst_port, 7728);
    EXPECT_EQ(bench.shown[kA], "10.0.0.2");
    bench.meet(kA, "10.0.0.2");
    bench.dns["web"] = {"10.0.0.3"};
    bench.pass(Duration::s(10), kA);
    EXPECT_EQ(bench.lookups, 1U);
    bench.pass(Duration::s(2));
    EXPECT_EQ(bench.where(kA), "10.0.0.3:7728") << "once it is silent";
    EXPECT_TRUE(bench.warnings.empty());
}

TEST(NamedPeers, AnUnknownNameIsOneWarningAndIsAskedForLessAndLessOften) {
    NamedBench bench({named("a", "web")});
    bench.pass(Duration::s(60));
    EXPECT_EQ(bench.warnings,
              std::vector<std::string>{"peer 'a': cannot resolve the host name 'web': no such name. This "
                                       "node keeps trying; check the name with `getent ahosts web`"});
    EXPECT_GE(bench.lookups, 15U);
    EXPECT_LE(bench.lookups, 35U);
    bench.dns["web"] = {"10.0.0.2"};
    bench.pass(Duration::ms(4'100));
    EXPECT_EQ(bench.where(kA), "10.0.0.2");
}

TEST(NamedPeers, AResolverThatHangsIsAnOutageAndOneThatFailsTakesNoAddressAway) {
    NamedBench bench({named("a", "web")});
    bench.hangs = true;
    bench.pass(Duration::s(10));
    ASSERT_EQ(bench.warnings.size(), 1U);
    EXPECT_NE(bench.warnings[0].find("the resolver does not answer"), std::string::npos);
    bench.hangs = false;
    bench.dns["web"] = {"10.0.0.2"};
    bench.pass(Duration::ms(10));
    bench.dns.clear();
    bench.pass(Duration::s(10));
    EXPECT_EQ(bench.where(kA), "10.0.0.2");
}

TEST(NamedPeers, AGreetingFromAnUnknownAddressBringsALookupAtOnce) {
    NamedBench bench({named("a", "web")});
    bench.pass(Duration::s(30));
    bench.dns["web"] = {"10.0.0.2", "10.0.0.3", "fd00::2"};
    bench.greet(kA, "10.0.0.3");
    bench.pass(Duration::ms(150));
    EXPECT_EQ(bench.where(kA), "10.0.0.3");
    EXPECT_EQ(bench.warnings_with("no configured peer"), 0U);
}

TEST(NamedPeers, GreetingsGiveNoAddressThatTheNameLacksAndCauseFewLookups) {
    NamedBench bench({named("a", "web")});
    bench.dns["web"] = {"10.0.0.2"};
    for (int i = 0; i < 100; ++i) {
        bench.greet(kA, "10.0.0.66");
        bench.pass(Duration::ms(10));
    }
    EXPECT_EQ(bench.where(kA), "10.0.0.2");
    EXPECT_LE(bench.lookups, 17U);
    EXPECT_EQ(bench.warnings, std::vector<std::string>{"'a' greets from 10.0.0.66, but its host name 'web' stands for "
                                                       "10.0.0.2; it is not answered there"});
}

TEST(NamedPeers, EachUsableAddressIsTriedInTurnWhileThePeerIsDown) {
    LocalNode local = kernel_node("m");
    local.address.subnets.pop_back();
    NamedBench bench({named("a", "web"), {.name = name("z"), .ip = ip("10.0.0.9"), .static_mac = {}}}, local);
    bench.dns["web"] = {"fd00::2", "10.0.0.3", "127.0.0.1", "10.0.0.9", "10.0.0.2", "10.0.0.2", "0.0.0.0"};
    bench.pass(Duration::ms(900));
    EXPECT_EQ(bench.where(kA), "10.0.0.2");
    std::set<std::string> tried;
    for (int i = 0; i < 20; ++i) {
        bench.pass(Duration::s(1));
        tried.insert(bench.where(kA));
    }
    EXPECT_EQ(tried, (std::set<std::string>{"10.0.0.2", "10.0.0.3"}));
}

TEST(NamedPeers, TwoThatAreDownCanSwapAddressesButOneThatIsUpKeepsItsOwn) {
    NamedBench bench({named("a", "one"), named("c", "two")});
    bench.dns = {{"one", {"10.0.0.2"}}, {"two", {"10.0.0.3"}}};
    bench.pass(Duration::s(1));
    bench.dns = {{"one", {"10.0.0.3"}}, {"two", {"10.0.0.2"}}};
    bench.pass(Duration::s(5));
    EXPECT_EQ(bench.where(kA), "10.0.0.3");
    EXPECT_EQ(bench.where(kC), "10.0.0.2");
    bench.meet(kA, "10.0.0.3");
    bench.dns["two"] = {"10.0.0.3"};
    bench.pass(Duration::s(5), kA);
    EXPECT_EQ(bench.where(kA), "10.0.0.3");
    ASSERT_EQ(bench.warnings.size(), 1U);
    EXPECT_NE(bench.warnings[0].find("its address 10.0.0.3 belongs to 'a'"), std::string::npos);
}

TEST(NamedPeers, AnAnswerForANameThatAReloadHasReplacedIsIgnored) {
    NamedBench bench({named("a", "old"), named("c", "gone")});
    bench.dns = {{"old", {"10.0.0.2"}}, {"gone", {"10.0.0.3"}}};
    bench.hangs = true;
    bench.pass(Duration::ms(10));
    const std::vector<PeerChange> changes = {{kC, {}}, {kA, named("a", "new")}};
    bench.change(changes);
    bench.names.change_peers(changes);
    bench.hangs = false;
    bench.pass(Duration::ms(10));
    EXPECT_EQ(bench.where(kA), "nowhere");
    EXPECT_EQ(bench.where(kC), "nowhere");
    bench.dns["new"] = {"10.0.0.4"};
    bench.pass(Duration::s(1));
    EXPECT_EQ(bench.where(kA), "10.0.0.4");
}

TEST(NamedPeers, OnEthernetTheResolvedAddressIsAskedForByArp) {
    NamedBench bench({named("a", "web")}, node("m", "10.0.0.1", 1));
    bench.dns["web"] = {"10.9.0.2", "127.0.0.1", "10.0.0.2"};
    bench.pass(Duration::ms(10));
    EXPECT_EQ(bench.frames.back().arp.value().target_ip, ip("10.0.0.2"));
}

TEST(NamedPeers, BeingHeardDoesNotKeepAPeerAtAWrongAddress) { EXPECT_EQ(drill_heard_from_the_old_address(), ""); }

}  // namespace
}  // namespace bowline::control::test
