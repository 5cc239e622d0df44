#include "dataplane/device/device_spec.hpp"

#include <string>

#include <gtest/gtest.h>

#include "os/pages.hpp"

namespace bowline::dataplane::dpdk {
namespace {

DeviceSpec parsed(std::string_view text) {
    auto spec = parse_device_spec(text);
    EXPECT_TRUE(spec) << (spec ? "" : spec.error().message);
    return spec ? *spec : DeviceSpec{};
}

std::string refusal(std::string_view text) {
    const auto spec = parse_device_spec(text);
    EXPECT_FALSE(spec) << text;
    return spec ? "" : spec.error().message;
}

TEST(DeviceSpec, AfPacketGetsRingsThatTheKernelAndTheDriverBothTake) {
    const DeviceSpec spec = parsed("af_packet:veth0");
    EXPECT_EQ(spec.kind, DeviceKind::af_packet);
    EXPECT_EQ(spec.vdev(3, DriverNeeds{}),
              "net_af_packet3,iface=veth0,blocksz=65536,framesz=2048,framecnt=2048,qpairs=1,qdisc_bypass=1");
    DriverNeeds jumbo;
    jumbo.frame_bytes = 9018;
    jumbo.descriptors = 1024;
    EXPECT_EQ(spec.driver_args(jumbo), "iface=veth0,blocksz=" + std::to_string(72 * os::page_bytes()) +
                                           ",framesz=9216,framecnt=1024,qpairs=1,qdisc_bypass=1");
}

TEST(DeviceSpec, DriversThatMustBeToldMakeAQueuePairForEachWorker) {
    DriverNeeds two;
    two.queue_pairs = 2;
    EXPECT_NE(parsed("af_packet:veth0").driver_args(two).find("qpairs=2"), std::string::npos);
    two.mac = "02:00:00:00:00:01";
    EXPECT_EQ(parsed("net_virtio_user0,path=/s").driver_args(two),
              "path=/s,queues=2,queue_size=1024,mac=02:00:00:00:00:01");
    EXPECT_EQ(parsed("af_xdp:veth0,xdp_prog=/p.o").vdev(0, two), "net_af_xdp0,iface=veth0,xdp_prog=/p.o,queue_count=2");
}

TEST(DeviceSpec, ABondHasTwoDifferentMembersOfOneKind) {
    const DeviceSpec bond = parsed("BOND:PCI:3b:00.0,a=1+0000:3B:00.1");
    ASSERT_EQ(bond.members.size(), 2U);
    EXPECT_EQ(bond.members[0].vdev(0, {}), "0000:3b:00.0,a=1");
    EXPECT_EQ(bond.members[1].target, "0000:3b:00.1");
    EXPECT_TRUE(bond.needs_pci() && bond.has_wire() && !bond.copies_packets());
    EXPECT_TRUE(parsed("bond:memif:/a+memif:/b").shares_memory());
    for (const auto& [text, said] : {std::pair("bond", "expected two devices"),
                                     {"bond:af_xdp:a", "expected two devices"},
                                     {"bond:af_xdp:a+", "expected two devices"},
                                     {"bond:tap:a+tap:b+tap:c", "expected two devices"},
                                     {"bond:af_xdp:a+af_packet:b", "of one kind"},
                                     {"bond:af_xdp:a+af_xdp:a", "two different ones"},
                                     {"bond:udp+udp", "a bond of the kernel"},
                                     {"bond:eth0+eth1", "af_packet:eth0"}}) {
        const Result<DeviceSpec> wrong = parse_device_spec(text);
        ASSERT_FALSE(wrong) << text;
        EXPECT_PRED_FORMAT2(testing::IsSubstring, said, wrong.error().message);
    }
}

TEST(DeviceSpec, AfXdpHasAModeAndNumbers) {
    EXPECT_EQ(parsed("af_xdp:v,busy_budget=8").number("busy_budget", 0), 8U);
    EXPECT_FALSE(parse_device_spec("af_xdp:v,queue_count=many"));
    EXPECT_TRUE(parsed("af_xdp:v,xdp_mode=generic").wants_generic_xdp());
    EXPECT_FALSE(parsed("af_xdp:v,xdp_mode=native").wants_generic_xdp());
    EXPECT_FALSE(parsed("af_xdp:v").wants_generic_xdp());
    const Result<DeviceSpec> wrong = parse_device_spec("af_xdp:v,xdp_mode=skb");
    ASSERT_FALSE(wrong);
    EXPECT_NE(wrong.error().message.find("'native' or 'generic', not 'skb'"), std::string::npos);
}

TEST(DeviceSpec, AUsersOptionsWinAndTheOthersFitThem) {
    const DeviceSpec spec = parsed("af_packet:veth0,framesz=4096,blocksz=4096,qdisc_bypass=0");
    EXPECT_EQ(spec.driver_args(DriverNeeds{}),
              "iface=veth0,framesz=4096,blocksz=4096,qdisc_bypass=0,framecnt=2048,qpairs=1");
}

TEST(DeviceSpec, MemifTakesItsRoleFromTheUserOrFromWhatWasSettled) {
    const DeviceSpec open = parsed("memif:/tmp/x.sock");
    EXPECT_EQ(open.role, MemifRole::automatic);
    DriverNeeds needs;
    needs.role = MemifRole::client;
    EXPECT_EQ(open.driver_args(needs), "role=client,socket=/tmp/x.sock,socket-abstract=no,bsize=2048,rsize=11");
    needs.mac = "02:00:00:00:00:07";
    EXPECT_EQ(open.driver_args(needs),
              "role=client,socket=/tmp/x.sock,socket-abstract=no,bsize=2048,rsize=11,mac=02:00:00:00:00:07");
    needs.mac.clear();
    const DeviceSpec server = parsed("memif:/tmp/x.sock,role=server,rsize=9");
    EXPECT_EQ(server.vdev(0, needs), "net_memif0,role=server,socket=/tmp/x.sock,socket-abstract=no,rsize=9,bsize=2048");
    EXPECT_TRUE(server.shares_memory());
}

TEST(DeviceSpec, MemifPathIsMadeAbsolute) { EXPECT_TRUE(parsed("memif:x.sock").target.ends_with("/x.sock")); }

TEST(DeviceSpec, PciAddressesAreBroughtToOneForm) {
    EXPECT_EQ(parsed("pci:3B:00.1").target, "0000:3b:00.1");
    EXPECT_EQ(parsed("0000:3b:00.0").kind, DeviceKind::pci);
    EXPECT_EQ(parsed("AA:bb:cc:dd:ee:ff").kind, DeviceKind::mac);
    EXPECT_EQ(parsed("AA:bb:cc:dd:ee:ff").target, "aa:bb:cc:dd:ee:ff");
    EXPECT_TRUE(parsed("pci:3b:00.1").on_pci());
}

TEST(DeviceSpec, DpdkNamesPassThrough) {
    const DeviceSpec spec = parsed("net_af_packet0,iface=eth0,framecnt=512");
    EXPECT_EQ(spec.kind, DeviceKind::vdev);
    EXPECT_EQ(spec.vdev(7, DriverNeeds{}), "net_af_packet0,iface=eth0,framecnt=512");
}

TEST(DeviceSpec, NullReceivesNothingUnlessToldTo) {
    EXPECT_EQ(parsed("null").vdev(1, DriverNeeds{}), "net_null1,no-rx=1");
    EXPECT_EQ(parsed("null,size=128").vdev(1, DriverNeeds{}), "net_null1,size=128");
}

TEST(DeviceSpec, BadNamesAreToldWhatWasExpected) {
    EXPECT_NE(refusal("").find("expected udp, host[:GROUP], pci:ADDRESS"), std::string::npos);
    EXPECT_NE(refusal("eth0").find("'af_packet:eth0'"), std::string::npos);
    EXPECT_NE(refusal("af_packet").find("expected af_packet:, then the name of a kernel interface"), std::string::npos);
    EXPECT_NE(refusal("af_packet:").find("expected the name of a kernel interface"), std::string::npos);
    EXPECT_NE(refusal("af_packet:a-name-of-17-chars").find("1 to 15 characters"), std::string::npos);
    EXPECT_NE(refusal("af_packet:a b").find("not 'a b'"), std::string::npos);
    EXPECT_NE(refusal("pci:nonsense").find("such as 0000:3b:00.0"), std::string::npos);
    EXPECT_NE(refusal("memif:/x,role=master").find("'server', 'client' or 'auto', not 'master'"), std::string::npos);
    EXPECT_NE(refusal("memif:/x,socket=/y").find("leave it out"), std::string::npos);
    EXPECT_NE(refusal("memif:/x,foo=1").find("no option 'foo'; it has role, bsize"), std::string::npos);
    EXPECT_NE(refusal("memif:/" + std::string(120, 'x')).find("107"), std::string::npos);
    EXPECT_NE(refusal("null,size").find("key=value after a comma, not 'size'"), std::string::npos);
    EXPECT_NE(refusal("null,=3").find("key=value"), std::string::npos);
    EXPECT_NE(refusal("net_ring").find("'net_ring0'"), std::string::npos);
    EXPECT_NE(refusal("foo:bar").find("expected udp, host[:GROUP], pci:ADDRESS"), std::string::npos);
}

}  // namespace
}  // namespace bowline::dataplane::dpdk
