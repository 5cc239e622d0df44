#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <string>
#include <thread>

#include <fcntl.h>
#include <gtest/gtest.h>
#include <linux/capability.h>
#include <net/if.h>
#include <netpacket/packet.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "dataplane/device/device_check.hpp"
#include "dataplane/dpdk/kernel/kernel_copies.hpp"
#include "os/descriptor.hpp"
#include "tests/dataplane/dpdk/fake_card.hpp"
#include "tests/rights.hpp"

namespace bowline::dataplane::dpdk {
namespace {

using testing::IsSubstring;

constexpr UdpEndpoint kOurs{.ip = 0x0A00'0001, .port = 7};
constexpr UdpEndpoint kOurs6{.ip6 = {{0xFD, 1}}, .port = 7};
constexpr UdpEndpoint kAnother{.ip = 0x0A00'0002, .port = 8};

/// A broadcast frame that goes on with `bytes` after the addresses.
Frame broadcast(const Frame& bytes) {
    Frame frame = {0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 2, 0, 0, 0, 0, 9};
    frame.insert(frame.end(), bytes.begin(), bytes.end());
    frame.resize(80);
    return frame;
}

/// A ConnectX whose kernel interface is `card0`, with `wire` at the other end, in a network namespace of its own.
struct SharedCard : testing::Test, FakeCard {
    void SetUp() override {
        if (!tests::enter_own_network()) {
            GTEST_SKIP() << tests::kNeedsOwnNetwork;
        }
        ASSERT_EQ(std::system("ip link add card0 mtu 4000 type veth peer wire && ip link set wire addrgenmode none && "
                              "ip link set wire up && ip link set card0 up && ip address add 10.0.0.9/24 dev card0"),
                  0);
        bind("mlx5_core");
        std::filesystem::create_directories(folder / "net/card0");
        if_index = if_nametoindex("card0");
        options.endpoints = {kOurs, kOurs6};
    }
    void TearDown() override {
        setns(home, CLONE_NEWNET);
        close(home);
    }

    static void put_on_wire(const Frame& frame) {
        const int fd = socket(AF_PACKET, SOCK_RAW, 0);
        sockaddr_ll to{};
        to.sll_ifindex = static_cast<int>(if_nametoindex("wire"));
        EXPECT_GT(sendto(fd, frame.data(), frame.size(), 0, reinterpret_cast<sockaddr*>(&to), sizeof to), 0);
        close(fd);
    }

    int home = ::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
};

TEST_F(SharedCard, TakesOnlyItsEndpointsAndLeavesTheKernelsMtu) {
    rx_offloads |= RTE_ETH_RX_OFFLOAD_SCATTER;
    ASSERT_EQ(open(), "");
    EXPECT_FALSE(configured_unisolated);
    EXPECT_EQ(rules, (std::list{kOurs, kOurs6}));
    EXPECT_EQ(conf.rxmode.mtu, 4000U);
    EXPECT_NE(conf.rxmode.offloads & RTE_ETH_RX_OFFLOAD_SCATTER, 0U);
    EXPECT_EQ(mtu_set, 0);
    EXPECT_EQ(device->info().mtu, 1500U);
    EXPECT_EQ(choose_mtu(device->spec().text, 0), 4000U);
    options.mtu = 9000;
    EXPECT_PRED_FORMAT2(IsSubstring, "ip link set dev card0 mtu 9000", open());
}

TEST_F(SharedCard, GetsCopiesOfArpIcmpAndIgmpAndOfNothingElse) {
    ASSERT_EQ(open(), "");
    ASSERT_TRUE(poll_until([] { return interface_state("wire").running; }));
    const auto ipv4 = [](std::uint8_t protocol) { return broadcast({8, 0, 0x45, 0, 0, 0, 0, 0, 0, 0, 1, protocol}); };
    const auto ipv6 = [](std::uint8_t protocol) { return broadcast({0x86, 0xDD, 0x60, 0, 0, 0, 0, 0, protocol}); };
    Frame mld = ipv6(IPPROTO_HOPOPTS);
    mld[54] = IPPROTO_ICMPV6;
    for (const Frame& wanted : {broadcast({8, 6}), broadcast({0x81, 0, 0, 5, 8, 6}), ipv4(IPPROTO_ICMP),
                                ipv4(IPPROTO_IGMP), ipv6(IPPROTO_ICMPV6), mld}) {
        put_on_wire(ipv6(IPPROTO_HOPOPTS));
        put_on_wire(ipv4(IPPROTO_TCP));
        put_on_wire(ipv6(IPPROTO_UDP));
        put_on_wire(wanted);
        Frame copy;
        ASSERT_TRUE(poll_until([&] { return !(copy = receive()).empty(); }));
        EXPECT_EQ(copy, wanted);
    }
}

TEST_F(SharedCard, EndpointsAreReplacedAndOutlastARemoval) {
    rules_max = 2;
    ASSERT_EQ(open(), "");
    EXPECT_PRED_FORMAT2(IsSubstring, "port 8 (table full)",
                        device->take_from_kernel({kOurs, kOurs6, kAnother}).error().message);
    ASSERT_TRUE(device->take_from_kernel({kAnother, kOurs6}));
    EXPECT_EQ(rules, (std::list{kOurs6, kAnother})) << "the rule that stays is not touched";
    raise(RTE_ETH_EVENT_INTR_RMV);
    ASSERT_TRUE(poll_until([&] { return device->link().reopened == 1; }));
    EXPECT_EQ(rules, (std::list{kAnother, kOurs6}));
    EXPECT_FALSE(configured_unisolated);
}

TEST_F(SharedCard, ManaIsUsedOnlyIfTheKernelHasNoAddressOnIt) {
    bind("mana");
    can_isolate = false;
    if_index = 0;
    EXPECT_PRED_FORMAT2(IsSubstring, "would take interface 'card0'", open());
    ASSERT_EQ(std::system("ip -4 address flush card0 && ip link set card0 address 2:0:0:0:0:1 && "
                          "ip link add netvsc address 2:0:0:0:0:1 type veth && ip address add 10.0.0.9/24 dev netvsc"),
              0);
    EXPECT_PRED_FORMAT2(IsSubstring, "would take interface 'netvsc'", open());
    EXPECT_FALSE(configured_unisolated);
    ASSERT_EQ(std::system("ip address flush netvsc"), 0);
    EXPECT_EQ(open(), "");
}

TEST_F(SharedCard, TheKernelJoinsOurGroupsWhileItIsOpen) {
    const auto joined = [](const std::string& mac = "33:33:ff:00:00:07") {
        return std::system(("ip maddress show card0 | grep -q " + mac).c_str()) == 0;
    };
    options.multicast = {{0x33, 0x33, 0xFF, 0, 0, 7}};
    for (const char* text : {kAddress, "af_packet:card0"}) {
        ASSERT_EQ(open(text), "");
        EXPECT_TRUE(joined()) << text;
        EXPECT_EQ(join(2), "");
        EXPECT_TRUE(joined("01:00:5e:09:00:02")) << text;
        EXPECT_EQ(join(1), "");
        EXPECT_FALSE(joined("01:00:5e:09:00:02")) << text;
        EXPECT_TRUE(joined()) << text;
        device.reset();
        EXPECT_FALSE(joined()) << text;
    }
}

TEST_F(SharedCard, HasARuleForEachGroupOrElseOneForAll) {
    const auto group = [](std::uint32_t number) { return UdpEndpoint{.ip = 0xEF09'0000 + number, .port = 7726}; };
    constexpr UdpEndpoint any{.ip = 0xE000'0000, .port = 7726, .is_any_group = true};
    rules_max = 4;
    ASSERT_EQ(open(), "");
    EXPECT_EQ(join(2), "");
    EXPECT_EQ(rules, (std::list{kOurs, kOurs6, group(1), group(2)}));
    ASSERT_TRUE(device->take_from_kernel({kOurs, kOurs6, kAnother})) << "the groups make room";
    EXPECT_EQ(rules, (std::list{kOurs, kOurs6, kAnother, any}));
    ASSERT_TRUE(device->take_from_kernel({kOurs}));
    EXPECT_EQ(join(9), "");
    EXPECT_EQ(rules, (std::list{kOurs, any}));
    raise(RTE_ETH_EVENT_INTR_RMV);
    ASSERT_TRUE(poll_until([&] { return device->link().reopened == 1; }));
    EXPECT_EQ(rules, (std::list{kOurs, any}));

    can_mask_addresses = false;
    ASSERT_EQ(open(), "");
    EXPECT_PRED_FORMAT2(IsSubstring, "their topics come by unicast", join(3));
    EXPECT_EQ(rules, (std::list{kOurs, kOurs6, group(1), group(2)}));
}

TEST(KernelCopies, AdviseRootOnlyIfAPrivilegeIsMissing) {
    const auto error_on = [](const char* interface) {
        QueueHooks hooks(0, 1);
        KernelCopies copies(interface, nullptr);
        errno = 0;
        const Result<void> started = copies.start({}, hooks);
        return started ? "" : started.error().message;
    };
    EXPECT_EQ(error_on("missing0"),
              "cannot listen for ARP on the kernel's interface (No such device): check that it exists (ip link)");

    rlimit limit{};
    ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &limit), 0);
    const rlimit no_descriptors{.rlim_cur = 0, .rlim_max = limit.rlim_max};
    ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &no_descriptors), 0);
    const std::string without_descriptors = error_on("lo");
    ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &limit), 0);
    // The kernel checks the privilege before it looks for a free descriptor.
    const bool is_privileged = static_cast<bool>(os::Descriptor(socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0)));
    EXPECT_PRED_FORMAT2(IsSubstring,
                        is_privileged ? "(Too many open files): raise the limit (ulimit -n)" : "run as root",
                        without_descriptors);

    std::thread unprivileged([&] {  // each thread has its own capabilities
        __user_cap_header_struct header{.version = _LINUX_CAPABILITY_VERSION_3, .pid = 0};
        std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> none{};
        ASSERT_EQ(syscall(SYS_capset, &header, none.data()), 0);
        EXPECT_PRED_FORMAT2(IsSubstring, "(Operation not permitted): run as root", error_on("lo"));
    });
    unprivileged.join();
}

}  // namespace

}  // namespace bowline::dataplane::dpdk
