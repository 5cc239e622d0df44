#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "dataplane/bond/copy_filter.hpp"
#include "dataplane/device/bond_options.hpp"
#include "faults.hpp"
#include "network.hpp"

namespace bowline::dataplane::bond::test {
namespace {

TEST(BondMonitor, KeepsItsPromisesUnderRandomFaults) { EXPECT_EQ(first_failing_network(40), ""); }

TEST(BondMonitor, AnOrderOutranksThePrimaryButNotAFault) {
    Network network({.primary = 0}, 1);
    Choice& choice = network.hosts[0].monitor.choice();
    const auto active_later = [&] { return network.run_for(Duration::s(6)), choice.active(); };
    EXPECT_EQ(active_later(), 0U);
    EXPECT_TRUE(choice.order(1));
    EXPECT_EQ(active_later(), 1U);
    network.hosts[0].ports[1].sends = false;
    EXPECT_EQ(active_later(), 0U);
    EXPECT_FALSE(choice.order(1));
    network.hosts[0].ports[1].sends = true;
    EXPECT_EQ(active_later(), 1U);
    choice.end_order();
    EXPECT_EQ(active_later(), 0U);
}

TEST(BondMonitor, AForcedMemberIsLeftOnlyWhileItHasNoLink) {
    Network network({}, 1);
    Choice& choice = network.hosts[0].monitor.choice();
    const auto active_later = [&] { return network.run_for(Duration::s(6)), choice.active(); };
    network.hosts[0].ports[1].sends = false;
    EXPECT_EQ(active_later(), 0U);
    EXPECT_TRUE(choice.force(1));
    EXPECT_EQ(active_later(), 1U);
    network.hosts[0].ports[1].has_link = false;
    EXPECT_EQ(active_later(), 0U);
    EXPECT_FALSE(choice.force(1));
    network.hosts[0].ports[1].has_link = true;
    EXPECT_EQ(active_later(), 1U);
    choice.end_order();
    EXPECT_EQ(active_later(), 0U);
}

TEST(BondMonitor, AsksSlowlyWhileTheBackupIsDown) {
    Network network({}, 1);
    network.hosts[0].ports[0].receives = false;
    network.run_for(Duration::s(10));
    EXPECT_EQ(network.hosts[0].active, 1U);
    EXPECT_LT(network.hosts[0].questions, 30U);
}

/// The gateway is the given target, and the node itself does not use it. Each number is a part of the network, in
/// which that member is. Returns the member that is active in the end.
Member active_after_partition(int part_of_gateway, const std::vector<int>& parts_of_peers) {
    Network network({.targets = {Network::ip_of(2, false)}}, 1);
    network.hosts[1].runs = false;
    network.neighbours.resize(1 + parts_of_peers.size());
    network.neighbours[0] = {.part = Network::Neighbour::kEveryPart, .is_peer = false};
    network.run_for(Duration::s(2));
    network.hosts[0].ports[1].part = 1;
    network.neighbours[0].part = part_of_gateway;
    for (std::size_t peer = 0; peer < parts_of_peers.size(); ++peer) {
        network.neighbours[1 + peer].part = parts_of_peers[peer];
    }
    network.run_for(Duration::s(20));
    EXPECT_LE(network.hosts[0].switch_overs, 2U);
    return network.hosts[0].active;
}

TEST(BondMonitor, LeavesASwitchThatAnswersForTheGatewayButReachesNoPeer) {
    EXPECT_EQ(active_after_partition(0, {1}), 1U);
    EXPECT_EQ(active_after_partition(Network::Neighbour::kEveryPart, {1}), 1U);
    EXPECT_EQ(active_after_partition(0, {}), 0U);
}

TEST(BondMonitor, AGivenTargetOutranksTheNumberOfPeers) {
    EXPECT_EQ(active_after_partition(0, {0, 1, 1, 1}), 0U);
    EXPECT_EQ(active_after_partition(1, {0, 0, 0, 1}), 1U);
    EXPECT_EQ(active_after_partition(1, {}), 1U);
}

TEST(BondArpLimiter, AbsentPeersDoNotKeepAnotherFromBeingAsked) {
    Network network({}, 1);
    network.neighbours.resize(300, {.runs = false});
    network.neighbours.back().runs = true;
    network.run_for(Duration::s(50));
    EXPECT_TRUE(network.neighbours.back().has_answered);
    EXPECT_LT(network.hosts[0].most_arp_in_a_second, 15U);
}

TEST(BondArpLimiter, DropsQuickRepeatsAndWhatWaitsForAFormerMember) {
    const auto request_for = [](std::size_t host) {
        Frame frame{.member = 0, .is_from_node = true};
        frame.length = static_cast<std::uint16_t>(wire::encode_arp_frame(
            wire::make_arp_request({{2, 0, 0, 0, 0, 1}}, Network::ip_of(0, false), Network::ip_of(host, false)),
            wire::kNoVlan, frame.bytes.data()));
        return frame;
    };
    ArpLimiter limiter(14);
    int sent = 0;
    const auto count = [&](const Frame&) { return ++sent, true; };
    for (const std::int64_t ms : {0, 1, 3, 7, 255, 511}) {
        EXPECT_TRUE(limiter.hold(request_for(1), Time() + Duration::ms(ms)));
        limiter.release(0, Time() + Duration::ms(ms), count);
    }
    EXPECT_EQ(sent, 2);
    EXPECT_TRUE(limiter.hold(request_for(2), Time() + Duration::s(5)));
    limiter.release(1, Time() + Duration::s(5), count);
    EXPECT_EQ(sent, 2);
    EXPECT_EQ(limiter.waiting(), 0U);
    EXPECT_FALSE(ArpLimiter(0).hold(request_for(1), Time()));
}

TEST(BondMonitor, DoesNotUseAnAddressThatHasBeenGivenUp) {
    Network network({}, 1);
    network.hosts[0].monitor.release(*wire::IpAddress::parse("10.0.0.1"));
    network.hosts[0].ports[0].receives = false;
    network.run_for(Duration::s(2));
    EXPECT_EQ(network.hosts[0].questions, 0U);
}

TEST(BondCopyFilter, PassesEachDatagramOnceEvenIfTheyAreEqual) {
    CopyFilter filter;
    std::string passed;
    for (const Member member : {0U, 0U, 1U, 1U, 1U, 0U, 0U}) {
        passed += filter.admit(1ULL << 40U, member, 0) ? 'y' : 'n';
    }
    EXPECT_EQ(passed, "yynnyny");
    EXPECT_TRUE(filter.admit(1ULL << 40U, 1, 3000));
}

TEST(BondCopyFilter, OneMemberMayBeFarAhead) {
    CopyFilter filter;
    for (const Member member : {1U, 0U}) {
        protocol::Random hashes(1);
        for (int datagram = 0; datagram < 4000; ++datagram) {
            ASSERT_EQ(filter.admit(hashes.next(), member, member == 1 ? 65'000 : 66'900), member == 1);
        }
    }
}

TEST(BondOptions, AreNotPassedToTheMembers) {
    const Result<DeviceSpec> spec = parse_device_spec(
        "bond:pci:3b:00.0,UpDelay=7+pci:3b:00.1,primary=3B:00.1,arp_ip_target=10.0.0.1,fd00::1,a=1,arp_interval=90,"
        "arp_missed_max=4,arp_rate_max=100");
    ASSERT_TRUE(spec);
    EXPECT_EQ(spec->members[0].text + spec->members[1].text, "pci:3b:00.0pci:3b:00.1,a=1");
    const Settings settings = *bond_settings(*spec);
    EXPECT_TRUE(settings.primary == 1U && settings.up_delay == Duration::ms(7) &&
                settings.interval == Duration::ms(90) && settings.missed_max == 4 && settings.targets.size() == 2 &&
                settings.arp_rate_max == 100);
    EXPECT_EQ(bond_settings(*parse_device_spec("bond:memif:/a+memif:/b"))->interval, Duration());
}

TEST(BondOptions, MistakesAreExplained) {
    for (const auto& [options, said] : {std::pair("primary=c", "is a or b, not 'c'"),
                                        {"primary=a,primary=b", "twice"},
                                        {"updelay=5s", "milliseconds"},
                                        {"updelay=9223372036854775807", "up to 3600000"},
                                        {"arp_interval=1", "from 20"},
                                        {"arp_missed_max=0", "1 to 255"},
                                        {"arp_rate_max=5", "from 10 to 1000"},
                                        {"arp_ip_target=233.0.0.1", "a neighbour"},
                                        {"arp_interval=0,arp_ip_target=10.0.0.1", "above 0"},
                                        {"miimon=100", "it has primary, updelay"},
                                        {"up_delay=1", "the bond's are primary, updelay"}}) {
        const Result<DeviceSpec> spec = parse_device_spec(std::string("bond:af_xdp:a+af_xdp:b,") + options);
        ASSERT_FALSE(spec) << options;
        EXPECT_NE(spec.error().message.find(said), std::string::npos) << spec.error().message;
    }
}

}  // namespace
}  // namespace bowline::dataplane::bond::test
