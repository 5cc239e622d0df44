// Multicast on the kernel's sockets, in a network namespace of the test's own.
#include <chrono>
#include <cstdlib>
#include <span>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <gtest/gtest.h>
#include <net/if.h>
#include <sched.h>

#include "dataplane/udp/group_routes.hpp"
#include "os/descriptor.hpp"
#include "protocol/wire/group.hpp"
#include "tests/dataplane/udp/udp_fixture.hpp"
#include "tests/rights.hpp"

namespace bowline::dataplane::test {
namespace {

using testing::IsSubstring;

/// Has 10.0.0.1 and fd00::1 on `near`, whose other end is `far`, and no default route.
class UdpGroups : public UdpFixture {
protected:
    void SetUp() override {
        if (!tests::enter_own_network()) {
            GTEST_SKIP() << tests::kNeedsOwnNetwork;
        }
        make_interfaces();
    }
    void TearDown() override { setns(home_.get(), CLONE_NEWNET); }

    static bool shell(const std::string& command) { return std::system(command.c_str()) == 0; }
    static void make_interfaces() {
        ASSERT_TRUE(
            shell("ip link add near index 7 type veth peer far && ip link set far up && "
                  "ip link set near up && ip address add 10.0.0.1/24 dev near && "
                  "ip address add fd00::1/64 dev near nodad"));
        // IPv6 waits for the carrier, of which it hears a moment later.
        ASSERT_TRUE(eventually([] { return shell("ip -6 route show table local | grep -c 'ff00::/8' | grep -qx 2"); }));
    }
    static wire::IpAddress at(const std::string& text) { return *wire::IpAddress::parse(text); }
    static udp::Options options_at(const char* address) {
        udp::Options options = options_on({at(address)});
        options.group_ranges = {{at(at(address).is_v6() ? "ff15::" : "239.9.0.0"), 24}};
        options.group_port = wire::kGroupPort;
        return options;
    }
    static void send(UdpNode& from, const char* address, const wire::Group& to, const std::vector<Bytes>& datagrams) {
        from.send(wire::endpoints_to_group(wire::kOwnMac, {at(address), from.transport->port()}, to, 5), datagrams);
    }
    static bool has_joined(const std::string& group) { return shell("ip maddress show near | grep -qw " + group); }

private:
    os::Descriptor home_{open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC)};
};

TEST_F(UdpGroups, EachNodeOfAMachineHearsWhatItHasJoined) {
    for (const auto& [own, prefix] : {std::pair{"10.0.0.1", std::string("239.9.0.")}, {"fd00::1", "ff15::"}}) {
        const std::vector<wire::Group> groups = {{at(prefix + "1"), wire::kGroupPort},
                                                 {at(prefix + "2"), wire::kGroupPort}};
        UdpNode publisher("udp", options_at(own));
        UdpNode both("udp", options_at(own));
        UdpNode second("udp", options_at(own));
        both.transport->set_groups(groups);
        second.transport->set_groups(std::span(groups).last(1));
        send(publisher, own, groups[0], run_of(5, 1000));
        send(publisher, own, groups[1], {numbered(9, 100)});
        EXPECT_EQ(both.receive(6).size(), 6U);
        const Arrival heard = second.receive(1).front();
        EXPECT_EQ(heard.datagram, numbered(9, 100));
        EXPECT_EQ((wire::Group{heard.way.dst_ip, heard.way.dst_port}), groups[1]);
        EXPECT_EQ(heard.way.src_ip, at(own));
        EXPECT_EQ(heard.way.src_port, publisher.transport->port());

        both.transport->set_groups({});
        EXPECT_FALSE(has_joined(prefix + "1"));
        EXPECT_TRUE(has_joined(prefix + "2"));
        EXPECT_EQ(publisher.news() + both.news() + second.news(), "");
    }
}

TEST_F(UdpGroups, ADatagramKeepsItsLeadingZerosBecauseAnExchangesMayHaveSome) {
    const wire::Group group{at("239.9.0.1"), wire::kGroupPort};
    UdpNode publisher("udp", options_at("10.0.0.1"));
    UdpNode reader("udp", options_at("10.0.0.1"));
    reader.transport->set_groups({&group, 1});
    Bytes datagram = numbered(1, 100);
    datagram[0] = std::byte{};
    for (const std::size_t count : {1U, 3U}) {
        send(publisher, "10.0.0.1", group, std::vector(count, datagram));
        EXPECT_EQ(datagrams_of(reader.receive(count)), std::vector(count, datagram));
    }
}

TEST_F(UdpGroups, JoinsMoreThanTheKernelAllowsOneSocket) {
    std::vector<wire::Group> groups;
    for (int i = 0; i < 70; ++i) {
        groups.push_back({at("239.9.0." + std::to_string(i)), wire::kGroupPort});
    }
    UdpNode publisher("udp", options_at("10.0.0.1"));
    UdpNode subscriber("udp", options_at("10.0.0.1"));
    subscriber.transport->set_groups(groups);
    for (const wire::Group& group : groups) {
        send(publisher, "10.0.0.1", group, {numbered(1, 100)});
        EXPECT_EQ(subscriber.receive(1).front().way.dst_ip, group.ip);
    }
    EXPECT_EQ(subscriber.news(), "");

    // With few groups again, it no longer gets those of the machine's other nodes.
    subscriber.transport->set_groups(std::span(groups).first(1));
    publisher.transport->set_groups(std::span(groups).last(1));
    send(publisher, "10.0.0.1", groups.back(), {numbered(1, 100)});
    send(publisher, "10.0.0.1", groups.front(), {numbered(2, 100)});
    EXPECT_EQ(subscriber.receive(1).front().datagram, numbered(2, 100));
}

TEST_F(UdpGroups, ARouteForTheGroupsComesBeforeTheAddressAndThatBeforeTheDefault) {
    const auto interface_of = [](const char* own, const char* group) {
        char name[IF_NAMESIZE] = "none";
        if_indextoname(static_cast<unsigned>(udp::GroupRoutes({{at(group), 24}}, {at(own)}).interface_of(at(group))),
                       name);
        return std::string(name);
    };
    EXPECT_EQ(interface_of("0.0.0.0", "239.9.0.0"), "none");
    ASSERT_TRUE(
        shell("ip route add default dev far && ip route add 239.9.1.0/24 dev far && "
              "ip route add ff15::100/120 dev far table local"));
    EXPECT_EQ(interface_of("0.0.0.0", "239.9.0.0"), "far");
    EXPECT_EQ(interface_of("10.0.0.1", "239.9.0.0"), "near");
    EXPECT_EQ(interface_of("10.0.0.1", "239.9.1.0"), "far");
    EXPECT_EQ(interface_of("fd00::1", "ff15::"), "near");
    EXPECT_EQ(interface_of("fd00::1", "ff15::100"), "far");
}

TEST_F(UdpGroups, SaysWhatIsMissingOnceAndJoinsWhenItIsThere) {
    UdpNode node("udp", options_at("0.0.0.0"));
    const wire::Group group{at("239.9.0.1"), wire::kGroupPort};
    node.transport->set_groups({&group, 1});
    EXPECT_PRED_FORMAT2(IsSubstring, "ip route add 239.9.0.1 dev INTERFACE", node.news());
    ASSERT_TRUE(shell("ip route add 239.9.0.0/24 dev near"));
    EXPECT_TRUE(eventually([&] {
        std::this_thread::sleep_for(std::chrono::milliseconds(50));  // each check starts three processes
        EXPECT_EQ(node.news(), "");
        return has_joined("239.9.0.1");
    }));
}

TEST_F(UdpGroups, JoinsAgainOnAnInterfaceThatHasBeenMadeAnew) {
    UdpNode node("udp", options_at("10.0.0.1"));
    const wire::Group group{at("239.9.0.1"), wire::kGroupPort};
    node.transport->set_groups({&group, 1});
    ASSERT_TRUE(shell("ip link delete near"));
    ASSERT_TRUE(eventually([&] { return !node.transport->link().up; }));
    make_interfaces();
    EXPECT_TRUE(eventually([&] { return node.news().empty() && has_joined("239.9.0.1"); }));
}

TEST_F(UdpGroups, APortThatAnotherProgramHasIsAWarning) {
    udp::Options rival = options_on({kAny4});
    rival.port = wire::kGroupPort;
    rival.queues = 2;
    const UdpEnd holder("udp", rival);
    const UdpEnd node("udp", options_at("10.0.0.1"));
    EXPECT_PRED_FORMAT2(IsSubstring, "another `multicast_port`", node.transport->info().warnings.at(0));
}

}  // namespace
}  // namespace bowline::dataplane::test
