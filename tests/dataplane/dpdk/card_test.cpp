#include <algorithm>
#include <bit>
#include <chrono>
#include <cmath>
#include <fstream>
#include <numeric>
#include <semaphore>
#include <span>

#include <gtest/gtest.h>
#include <rte_alarm.h>
#include <rte_timer.h>

#include "dataplane/dpdk/cards/rx_timestamps.hpp"
#include "dataplane/dpdk/dpdk_version.hpp"
#include "dataplane/dpdk/eal/eal.hpp"
#include "os/wall_clock.hpp"
#include "tests/dataplane/dpdk/fake_card.hpp"
#include "tests/test_clock.hpp"

namespace bowline::dataplane::dpdk {
namespace {

using testing::IsSubstring;

constexpr std::uint16_t kPseudoHeaderSum = 0x141E;
constexpr std::uint16_t kChecksum = 0x8A72;

/// "ab" from 10.0.0.1:1 to 10.0.0.2:2.
Frame datagram(std::uint16_t checksum) {
    Frame frame = {2,    0, 0, 0,  0, 2,  2,    0, 0,   0,  0, 1, 8,  0,                     // Ethernet
                   0x45, 0, 0, 30, 0, 0,  0x40, 0, 64,  17, 0, 0, 10, 0, 0, 1, 10, 0, 0, 2,  // IPv4
                   0,    1, 0, 2,  0, 10, 0,    0, 'a', 'b'};
    frame[40] = static_cast<std::uint8_t>(checksum >> 8U);
    frame[41] = static_cast<std::uint8_t>(checksum);
    return frame;
}

Frame counting(std::size_t bytes) {
    Frame frame(bytes);
    std::iota(frame.begin(), frame.end(), std::uint8_t{0});
    return frame;
}

double host_ns() { return static_cast<double>(tests::TestClock::now_ns()); }

struct Card : testing::Test, FakeCard {
    void expect_return(std::uint64_t times) {
        ASSERT_TRUE(poll_until([&] { return device->link().reopened == times && device->link_up(); }));
        arrive(counting(60));
        EXPECT_EQ(receive(), counting(60));
        EXPECT_TRUE(send(datagram(kPseudoHeaderSum)));
    }

    /// With a clock that is 300 ppm fast.
    void expect_timestamps() {
        const tests::TestClock::Frozen frozen;
        rx_offloads |= RTE_ETH_RX_OFFLOAD_TIMESTAMP;
        options.rx_timestamps = true;
        clock = [] { return static_cast<std::uint64_t>(host_ns() * 1.0003); };
        ASSERT_EQ(open(), "");
        ASSERT_TRUE(poll_until([&] {
            for (int i = 0; i < 10; ++i) {  // a busy worker's polls
                port->rx_burst(nullptr, 0);
                port->rx_burst(nullptr, 0);
                arrive(Frame(60));
                receive();
            }
            const double before = host_ns();
            arrive(Frame(60));
            tests::TestClock::advance(std::chrono::milliseconds(2));
            receive();
            EXPECT_LT(waited_ns, host_ns() - before + 50'000);
            return waited_ns != 0;
        }));
        EXPECT_GT(waited_ns, 1'950'000U);
        EXPECT_GT(device->timestamps().ns_since_arrival(), 1'950'000);
        EXPECT_NEAR(device->timestamps().drift_ppm().value_or(0), 300, 40);
    }
};

TEST_F(Card, FullPacketsFitBuffersThatTheDriverRoundsDown) {
    used_of_buffer = [&](std::uint32_t bytes) {
        return driver == "net_e1000_em" ? std::bit_floor(bytes) : bytes & ~1023U;
    };
    for (const char* name : {"net_e1000_em", "net_e1000_igb", "net_ixgbe_vf", "net_igc"}) {
        for (const std::uint32_t mtu : {3500U, 8179U}) {
            driver = name;
            options.mtu = mtu;
            ASSERT_EQ(open(), "");
            arrive(counting(mtu + 18));
            EXPECT_EQ(queue.front()->nb_segs, 1) << name << ' ' << mtu;
            EXPECT_EQ(receive(), counting(mtu + 18));
        }
    }
}

TEST_F(Card, PiecesAreJoinedWhenMemoryIsTooShortForLargerBuffers) {
    driver = "net_e1000_em";
    used_of_buffer = [](std::uint32_t bytes) { return std::bit_floor(bytes); };
    options.mtu = 9000;
    options.pool_packets = 8000;
    ASSERT_EQ(open(), "");
    EXPECT_PRED_FORMAT2(IsSubstring, "arrive in pieces", device->info().warnings.at(0));
    arrive(counting(9014));
    EXPECT_EQ(queue.front()->nb_segs, 2);
    EXPECT_EQ(receive(), counting(9014));
    arrive(counting(12'000));
    EXPECT_EQ(receive(), Frame());
    EXPECT_EQ(port->counters().rx_chained.get(), 1U);
    EXPECT_EQ(device->pool_available(), device->info().pool_packets);
}

TEST_F(Card, IsResetOnceTheWorkerStandsAsideAndGetsItsFiltersBack) {
    rx_offloads |= RTE_ETH_RX_OFFLOAD_VLAN_FILTER;
    options.vlan = 5;
    ASSERT_EQ(open(), "");
    const Steering rule[] = {{.sender = protocol::wire::Ipv4Address{1}}};
    device->steer(7, rule);
    on_stop = [&] { EXPECT_TRUE(device == nullptr || device->gate(0).aside()); };
    const std::uint64_t epoch = device->link().epoch;
    raise(RTE_ETH_EVENT_INTR_RESET);
    expect_return(1);
    EXPECT_EQ(resets, 1);
    EXPECT_EQ(probes, 1);
    EXPECT_EQ(vlan, 5);
    EXPECT_EQ(rules.size(), 1U);
    EXPECT_GT(device->link().epoch, epoch);
}

TEST_F(Card, KeepsItsTapWhenItIsResetOrReplaced) {
    struct CountingTap final : FrameTap {
        void on_frame(std::span<const std::byte> /*frame*/, bool outgoing) override { ++(outgoing ? out : in); }
        int in = 0;
        int out = 0;
    } tap;
    ASSERT_EQ(open(), "");
    ASSERT_TRUE(device->set_tap(&tap));
    raise(RTE_ETH_EVENT_INTR_RESET);
    expect_return(1);
    raise(RTE_ETH_EVENT_INTR_RMV);
    expect_return(2);
    EXPECT_EQ(tap.in, 2);
    EXPECT_EQ(tap.out, 2);
}

TEST_F(Card, IsProbedAgainIfItsDriverCannotResetIt) {
    can_reset = false;
    ASSERT_EQ(open(), "");
    raise(RTE_ETH_EVENT_INTR_RESET);
    expect_return(1);
    EXPECT_EQ(probes, 2);
}

TEST_F(Card, ComesBackHoweverItsRemovalIsAnnounced) {
    int prepared = 0;
    prepare = [&](rte_mbuf&) { return ++prepared > 0; };
    ASSERT_EQ(open(), "");
    raise(RTE_ETH_EVENT_INTR_RMV);
    expect_return(1);
    rte_dev_event_callback_process(kAddress, RTE_DEV_EVENT_REMOVE);
    expect_return(2);
    bind("");
    ASSERT_TRUE(poll_until([&] { return device->link().trouble.starts_with("cannot reopen"); }));
    bind("vfio-pci");
    expect_return(3);
    EXPECT_EQ(resets, 0);
    EXPECT_EQ(prepared, 3) << "no hook of an earlier port is left";
    EXPECT_EQ(device->pool_available(), device->info().pool_packets);
}

TEST_F(Card, MayComeBackWithoutItsOffload) {
    ASSERT_EQ(open(), "");
    tx_offloads = 0;
    raise(RTE_ETH_EVENT_INTR_RMV);
    expect_return(1);
    EXPECT_EQ(sent, datagram(kChecksum));
}

TEST_F(Card, WhatTxPrepareRefusesLeavesWithASoftwareChecksum) {
    bool accepts = true;
    prepare = [&](rte_mbuf&) { return accepts; };
    ASSERT_EQ(open(), "");
    ASSERT_TRUE(send(datagram(kPseudoHeaderSum)));
    EXPECT_EQ(sent, datagram(kPseudoHeaderSum));
    accepts = false;
    ASSERT_TRUE(send(datagram(kPseudoHeaderSum)));
    EXPECT_EQ(sent, datagram(kChecksum));
    EXPECT_EQ(sent_flags, 0U);
}

TEST_F(Card, HasNoHooksThatItDoesNotNeed) {
    options.rx_timestamps = true;
    ASSERT_EQ(open(), "");
    EXPECT_FALSE(port->has_timestamps());
    EXPECT_EQ(rte_eth_fp_ops[device->port_id()].rxq.clbk[0], nullptr);
    EXPECT_EQ(rte_eth_fp_ops[device->port_id()].txq.clbk[0], nullptr);
}

TEST_F(Card, TransmitOffloadCanBeTurnedOffAlone) {
    options.tx_checksum_offload = false;
    ASSERT_EQ(open(), "");
    EXPECT_EQ(conf.txmode.offloads, 0U);
    EXPECT_EQ(conf.rxmode.offloads, rx_offloads);
    EXPECT_FALSE(port->checksum_offload());
}

TEST_F(Card, VirtioChecksUdpAloneAndMayLeaveTheSumUnfinished) {
    driver = "net_virtio";
    rx_offloads = RTE_ETH_RX_OFFLOAD_UDP_CKSUM;
    ASSERT_EQ(open(), "");
    arrive(datagram(kPseudoHeaderSum), RTE_MBUF_F_RX_L4_CKSUM_NONE);
    EXPECT_EQ(receive(), datagram(kChecksum));
    EXPECT_EQ(udp_verdict, RxChecksum::good);
    arrive(datagram(1), RTE_MBUF_F_RX_L4_CKSUM_BAD);
    EXPECT_EQ(receive(), datagram(1));
    EXPECT_EQ(udp_verdict, RxChecksum::bad);
}

TEST_F(Card, FiltersFallBackOrWarn) {
    options.multicast = {{0x33, 0x33, 0, 0, 0, 1}};
    ASSERT_EQ(open(), "");
    EXPECT_EQ(groups, 1U);
    EXPECT_FALSE(all_multicast);
    can_list_groups = false;
    options.promiscuous = true;
    ASSERT_EQ(open(), "");
    EXPECT_TRUE(all_multicast);
    EXPECT_PRED_FORMAT2(IsSubstring, "no promiscuous mode", device->info().warnings.at(0));
}

TEST_F(Card, TakesAllGroupsWhileItHasNoRoomForEach) {
    groups_max = 4;
    ASSERT_EQ(open(), "");
    EXPECT_EQ(join(4), "");
    EXPECT_EQ(groups, 4U);
    EXPECT_FALSE(all_multicast);
    EXPECT_EQ(join(5), "");
    EXPECT_TRUE(all_multicast);
    EXPECT_EQ(join(2), "");
    EXPECT_EQ(groups, 2U);
    EXPECT_FALSE(all_multicast);
    EXPECT_EQ(join(0), "");
    EXPECT_EQ(groups, 0U);
}

TEST_F(Card, ThatRefusesEveryWiderFilterKeepsWhatFitsAndSaysSoOnce) {
    groups_max = 4;
    can_take_all_groups = false;
    options.multicast = {{0x33, 0x33, 0, 0, 0, 1}};
    ASSERT_EQ(open(), "");
    EXPECT_EQ(join(2), "");
    EXPECT_PRED_FORMAT2(IsSubstring, "their topics come by unicast", join(5));
    EXPECT_EQ(groups, 4U) << "neighbour discovery must go on";
    EXPECT_EQ(join(6), "");
    EXPECT_EQ(groups, 4U);
}

TEST_F(Card, AVirtualFunctionThatInstallsOnlyThirtyFiltersIsAskedForAllGroups) {
    for (const char* const name : {"net_ixgbe_vf", "net_e1000_igb_vf"}) {
        driver = name;
        ASSERT_EQ(open(), "");
        EXPECT_EQ(join(30), "");
        EXPECT_FALSE(all_multicast);
        EXPECT_PRED_FORMAT2(IsSubstring, "trust on", join(31));
        EXPECT_TRUE(all_multicast);
        EXPECT_EQ(groups, 30U);
        EXPECT_EQ(join(2), "");
    }
}

TEST_F(Card, AVirtualFunctionThatMayIgnoreAllMulticastKeepsWhatFitsAndSaysSoOnce) {
    driver = "net_iavf";
    groups_max = 4;
    ASSERT_EQ(open(), "");
    EXPECT_EQ(join(4), "");
    EXPECT_PRED_FORMAT2(IsSubstring, "trust on", join(5));
    EXPECT_TRUE(all_multicast);
    EXPECT_EQ(join(6), "");
    EXPECT_EQ(groups, 4U);
}

TEST_F(Card, GroupsAndTheirVlanOutlastAReset) {
    rx_offloads |= RTE_ETH_RX_OFFLOAD_VLAN_FILTER;
    options.vlan = 10;
    ASSERT_EQ(open(), "");
    EXPECT_EQ(join(3, 20), "");
    EXPECT_EQ(vlan, 20);
    raise(RTE_ETH_EVENT_INTR_RESET);
    ASSERT_TRUE(poll_until([&] { return device->link().reopened == 1; }));
    EXPECT_EQ(groups, 3U);
    EXPECT_EQ(vlan, 20);
}

TEST_F(Card, GvnicGetsItsOwnMtuAndIsRefusedWithDqoUnlessDpdkDrivesThat) {
    driver = "net_gve";
    max_mtu = 1460;
    EXPECT_PRED_FORMAT2(IsSubstring, "to 1460", open());
    options.mtu_may_shrink = true;
    ASSERT_EQ(open(), "");
    EXPECT_EQ(device->info().mtu, 1460U);
    EXPECT_EQ(mtu_set, 1460);
    rx_offloads |= RTE_ETH_RX_OFFLOAD_TCP_LRO;
    if (version::kGvnicDrivesDqo) {
        ASSERT_EQ(open(), "");
        EXPECT_EQ(conf.rxmode.offloads & RTE_ETH_RX_OFFLOAD_TCP_LRO, 0U);
    } else {
        on_start = [] { ADD_FAILURE(); };
        EXPECT_PRED_FORMAT2(IsSubstring, "DQO", open());
    }
}

TEST_F(Card, NetvscHasJumboFramesIfDpdkCanSetItsMtu) {
    driver = "net_netvsc";
    ASSERT_EQ(open(), "");
    EXPECT_EQ(mtu_set, 0) << "it would leave its host and come back, for nothing";
    options.mtu = 9000;
    if (version::kNetvscSetsMtu) {
        ASSERT_EQ(open(), "");
        EXPECT_EQ(mtu_set, 9000);
        EXPECT_TRUE(had_queues_for_mtu) << "the driver of 23.11.0 crashes without them";
    } else {
        EXPECT_PRED_FORMAT2(IsSubstring, "to 1500", open());
    }
}

TEST_F(Card, TimestampsOfAVirtualDeviceAreNotACards) {
    rx_offloads |= RTE_ETH_RX_OFFLOAD_TIMESTAMP;  // like af_packet from DPDK 24.11 on
    options.rx_timestamps = true;
    ASSERT_EQ(open("null"), "");
    EXPECT_FALSE(port->has_timestamps());
    EXPECT_EQ(conf.rxmode.offloads & RTE_ETH_RX_OFFLOAD_TIMESTAMP, 0U);
}

TEST_F(Card, NetvscTakesNoInterfaceUnasked) {
    EXPECT_FALSE(eal_arguments({}, {}, false).back().starts_with("--vdev"));
    on_hyper_v = true;
    EXPECT_EQ(eal_arguments({}, {}, false).back(), "--vdev=net_vdev_netvsc_off,ignore=1");
}

TEST_F(Card, ThatAnotherPortDrivesIsNotFoundByItsMac) {
    ASSERT_EQ(open(), "");
    const std::unique_ptr<Device> function = std::move(device);
    char mac[RTE_ETHER_ADDR_FMT_SIZE] = {};
    const auto address = std::bit_cast<rte_ether_addr>(function->info().mac.bytes);
    rte_ether_format_addr(mac, sizeof mac, &address);
    rte_eth_dev_owner netvsc{};
    rte_eth_dev_owner_new(&netvsc.id);
    ASSERT_EQ(rte_eth_dev_owner_set(function->port_id(), &netvsc), 0);
    EXPECT_PRED_FORMAT2(IsSubstring, "available: none", open(mac));
}

TEST_F(Card, EnasWatchdogRunsAndItsResetIsServed) {
    driver = "net_ena";
    rte_timer_subsystem_init();
    static rte_timer watchdog;
    rte_timer_init(&watchdog);
    on_start = [&] {
        if (resets == 0) {
            rte_timer_reset(
                &watchdog, 1, SINGLE, rte_lcore_id(), [](rte_timer*, void*) { raise(RTE_ETH_EVENT_INTR_RESET); },
                nullptr);
        }
    };
    ASSERT_EQ(open(), "");
    expect_return(1);
}

TEST_F(Card, GetsItsInterruptsWhileItCloses) {
    static std::binary_semaphore reply(0);
    bool answered = false;
    on_stop = [&] {
        rte_eal_alarm_set(
            1, [](void*) { reply.release(); }, nullptr);
        answered = reply.try_acquire_for(std::chrono::seconds(8));
    };
    ASSERT_EQ(open(), "");
    device.reset();
    EXPECT_TRUE(answered);
}

TEST_F(Card, AFailedProbeQuotesTheDriver) {
    probe_error = "ice_dev_init(): Failed to load the DDP package";
    EXPECT_PRED_FORMAT2(IsSubstring, probe_error, open());
}

TEST_F(Card, ALongReceiveQueueIsCutToTheDriversMaximum) {
    descriptors.nb_max = 4096;
    options.rx_descriptors = 65'536;
    ASSERT_EQ(open(), "");
    EXPECT_EQ(request.rx_descriptors, 4096);
    ASSERT_EQ(device->info().warnings.size(), 1U);
    EXPECT_PRED_FORMAT2(IsSubstring, "set rx_descriptors = 4096", device->info().warnings.front());
}

TEST_F(Card, ALongReceiveQueueIsHalvedUntilTheDriverTakesIt) {
    refuses = [](CardStep step, const CardRequest& asked) {
        return step == CardStep::rx_queue && asked.rx_descriptors > 4096;
    };
    options.rx_descriptors = 32'768;
    ASSERT_EQ(open(), "");
    EXPECT_EQ(device->info().rx_descriptors, 4096U);
    EXPECT_TRUE(device->info().rx_checksum_offload);
}

TEST_F(Card, ThePoolCoversBothRingsOfVmxnet3) {
    driver = "net_vmxnet3";
    ASSERT_EQ(open(), "");
    EXPECT_EQ(device->info().pool_packets, options.pool_packets + 2U * options.rx_descriptors + options.tx_descriptors);
}

TEST_F(Card, AFullQueueOfIntelsDropsOnlyIfThereAreOthers) {
    driver = "net_ixgbe";
    ASSERT_EQ(open(), "");
    EXPECT_FALSE(drops_when_full);
    options.queue_pairs = 2;
    ASSERT_EQ(open(), "");
    EXPECT_TRUE(drops_when_full);
}

TEST_F(Card, EndpointsGetTheirOwnQueuesWhileItsRulesLast) {
    options.queue_pairs = 3;
    rules_max = 1;
    ASSERT_EQ(open(), "");
    const UdpEndpoint first{.ip = 1, .port = 7, .queue = 1};
    const UdpEndpoint second{.ip = 2, .port = 7, .queue = 2};
    EXPECT_FALSE(device->take_from_kernel({{.ip = 3, .port = 7}, first, second}));
    EXPECT_EQ(rules, std::list{first});
    EXPECT_TRUE(device->take_from_kernel({second}));
    EXPECT_EQ(rules, std::list{second});
}

TEST_F(Card, TheAdviceToBindSuitsTheMachine) {
    bind("ixgbe");
    EXPECT_PRED_FORMAT2(IsSubstring, "--bind=uio_pci_generic", open());
    std::ofstream(folder / "irq") << "0\n";
    EXPECT_PRED_FORMAT2(IsSubstring, "noiommu", open());
    std::filesystem::create_symlink("7", folder / "iommu_group");
    EXPECT_PRED_FORMAT2(IsSubstring, "run 'dpdk-devbind.py --bind=vfio-pci", open());
}

TEST_F(Card, TimestampsTellHowLongAPacketWaited) { expect_timestamps(); }

TEST_F(Card, APacketsArrivalTimeIsThatOfItsTimestampOnTheSystemClock) {
    options.arrival_times = true;
    ASSERT_NO_FATAL_FAILURE(expect_timestamps());
    const tests::TestClock::Frozen frozen;
    arrive(Frame(60));
    tests::TestClock::advance(std::chrono::milliseconds(50));
    const std::int64_t before = os::unix_time_ns();
    receive();
    EXPECT_GT(arrival_ns, before - 50'100'000);
    EXPECT_LT(arrival_ns, os::unix_time_ns() - 49'900'000);
}

TEST_F(Card, WithoutAClockAPacketArrivesWithItsBurstAlsoAfterAReset) {
    options.arrival_times = options.rx_timestamps = true;
    ASSERT_EQ(open(), "");
    arrive(Frame(60));
    const std::int64_t before = os::unix_time_ns();
    receive();
    const std::int64_t between = os::unix_time_ns();
    EXPECT_TRUE(before <= arrival_ns && arrival_ns <= between);
    raise(RTE_ETH_EVENT_INTR_RESET);
    expect_return(1);
    EXPECT_TRUE(between <= arrival_ns && arrival_ns <= os::unix_time_ns());
}

TEST_F(Card, TimestampsWorkWithoutAReadableClock) {
    can_read_clock = false;
    expect_timestamps();
}

TEST_F(Card, TimestampsWorkIfTheDriverReadsAnotherClockAndTheLogSaysSo) {
    drivers_clock = [] { return static_cast<std::uint64_t>(host_ns()) + 3'600'000'000'000; };
    ASSERT_NO_FATAL_FAILURE(expect_timestamps());
    EXPECT_PRED_FORMAT2(IsSubstring, "does not fit the packets' timestamps", join(0));
}

TEST(CardClock, FindsTheFrequencyAndStartsOverWhenTheClockIsSet) {
    CardClock clock;
    std::int64_t ns = 0;
    for (std::uint64_t ticks : {UINT64_MAX - 1000, std::uint64_t{900'000'000}}) {
        const auto next = [&] { return clock.add({ticks += 15'625'000, ns += 100'000'000}); };
        EXPECT_FALSE(next());
        EXPECT_FALSE(next());
        EXPECT_FALSE(next());
        const ClockLine line = next().value();
        EXPECT_DOUBLE_EQ(line.ns_after_origin(ticks - 1000), -6400);
    }
}

}  // namespace

}  // namespace bowline::dataplane::dpdk
