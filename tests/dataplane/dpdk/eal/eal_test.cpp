#include "dataplane/dpdk/eal/eal.hpp"

#include <algorithm>
#include <array>

#include <gtest/gtest.h>
#include <sched.h>

#include "dataplane/dpdk/cards/found_port.hpp"
#include "dataplane/dpdk/eal/dpdk_log.hpp"
#include "dataplane/dpdk/eal/eal_reuse.hpp"
#include "tests/dataplane/dpdk/eal_fixture.hpp"

namespace bowline::dataplane::dpdk {
namespace {

bool has(const std::vector<std::string>& arguments, const std::string& wanted) {
    return std::ranges::find(arguments, wanted) != arguments.end();
}

DeviceSpec spec_of(std::string_view text) { return *parse_device_spec(text); }

TEST(EalArguments, BeginWithAProgramNameSoThatNoneIsLost) {
    EalOptions options;
    options.cpu = 1;
    const auto arguments = eal_arguments(options, {}, true);
    EXPECT_EQ(arguments.at(0), "bowline");
    EXPECT_EQ(arguments.at(1), "--lcores=0@(1)");
}

TEST(EalArguments, LeaveNoFilesBehindWithAndWithoutHugepages) {
    EXPECT_TRUE(has(eal_arguments({}, {}, true), "--in-memory"));
    EXPECT_TRUE(has(eal_arguments({}, {}, true), "--huge-dir=/"));
    EalOptions own_folder;
    own_folder.extra_args = {"--huge-dir", "/mnt/huge"};
    EXPECT_FALSE(has(eal_arguments(own_folder, {}, true), "--huge-dir=/"));
    EXPECT_TRUE(has(eal_arguments({}, {}, false), "--no-shconf"));
    EXPECT_TRUE(has(eal_arguments({}, {}, false), "--no-huge"));
    EXPECT_TRUE(has(eal_arguments({}, {}, false), "--no-telemetry"));
    EXPECT_FALSE(has(eal_arguments({}, {}, false), "--in-memory"));
}

TEST(EalArguments, LookAtThePciBusOnlyForItsDevices) {
    const std::array none{spec_of("memif:/tmp/x")};
    EXPECT_TRUE(has(eal_arguments({}, none, false), "--no-pci"));
    const std::array nic{spec_of("pci:3b:00.0,rx_vec_en=1")};
    const auto arguments = eal_arguments({}, nic, true);
    EXPECT_FALSE(has(arguments, "--no-pci"));
    EXPECT_TRUE(has(arguments, "0000:3b:00.0,rx_vec_en=1"));
    const std::array by_mac{spec_of("02:00:00:00:00:01")};
    EXPECT_FALSE(has(eal_arguments({}, by_mac, true), "-a"));
}

TEST(EalArguments, AllowTheMembersOfEitherKindOfBond) {
    for (const char* text : {"bond:pci:3b:00.0+pci:3b:00.1", "net_bonding0,mode=1,slave=3b:00.0,member=0000:3b:00.1"}) {
        const auto arguments = eal_arguments({}, std::array{spec_of(text)}, true);
        EXPECT_TRUE(has(arguments, "0000:3b:00.0") && has(arguments, "0000:3b:00.1")) << text;
    }
}

TEST(EalArguments, EndWithTheUsers) {
    EalOptions options;
    options.extra_args = {"--log-level=debug"};
    EXPECT_EQ(eal_arguments(options, {}, false).back(), "--log-level=debug");
}

/// The error that a second engine gets if the first started DPDK as `running`.
std::string refusal(const EalFootprint& running, const EalOptions& wanted, std::string_view device = "null") {
    const std::array devices{spec_of(device)};
    const Result<void> does = check_reuse(running, wanted, devices, std::uint64_t{100} << 20U);
    return does ? "" : does.error().message;
}

TEST(EalReuse, IsRefusedByTheKeyThatDiffers) {
    using Hugepages = EalOptions::Hugepages;
    const EalFootprint plain{.hugepages = false, .memory_mb = 200, .telemetry = false, .file_prefix = "", .pci = false};
    const EalFootprint rich{.hugepages = true, .memory_mb = 200, .telemetry = true, .file_prefix = "a", .pci = true};
    EalOptions wanted;
    wanted.memory_mb = 200;
    EXPECT_EQ(refusal(plain, wanted), "");
    wanted.memory_mb = 300;
    EXPECT_EQ(
        refusal(plain, wanted),
        "memory: 300 MB are needed, but DPDK is already running in this process, with 200 MB, and cannot be "
        "restarted: configure the process's first engine for all that follow, or start this one in a new process");
    wanted.telemetry = true;
    wanted.file_prefix = "a";
    EXPECT_EQ(refusal(rich, wanted, "pci:3b:00.0"), "") << "there are hugepages for the rest";
    wanted.memory_mb = 301;
    EXPECT_TRUE(refusal(rich, wanted).starts_with("memory: 301 MB are needed"));
    wanted.memory_mb = 0;
    EXPECT_TRUE(refusal(plain, wanted).starts_with("telemetry: on is requested"));
    wanted.file_prefix = "b";
    EXPECT_TRUE(refusal(rich, wanted).starts_with("name: the telemetry socket of 'b'"));
    EXPECT_TRUE(refusal(rich, {}).starts_with("telemetry: off is requested"));
    wanted = {.hugepages = Hugepages::on, .file_prefix = {}, .extra_args = {}};
    EXPECT_TRUE(refusal(plain, wanted).starts_with("hugepages: on is requested"));
    wanted.hugepages = Hugepages::off;
    EXPECT_TRUE(refusal(rich, wanted).starts_with("hugepages: off is requested"));
    EXPECT_TRUE(refusal(plain, {}, "pci:3b:00.0").starts_with("device: pci:3b:00.0 is on the PCI bus"));
}

TEST(Eal, LeavesTheCallersAffinityAlone) {
    cpu_set_t before;
    cpu_set_t after;
    ASSERT_EQ(sched_getaffinity(0, sizeof(before), &before), 0);
    ASSERT_TRUE(test_eal());
    ASSERT_EQ(sched_getaffinity(0, sizeof(after), &after), 0);
    EXPECT_TRUE(CPU_EQUAL(&before, &after));
}

TEST(Eal, StartsOnceAndSaysTheSameAgain) {
    ASSERT_TRUE(test_eal());
    const auto again = start_eal({}, {});
    ASSERT_TRUE(again);
    EXPECT_EQ(again->line, test_eal()->line);
    EXPECT_FALSE(again->hugepages);
}

/// A virtual device stands in for a network card: DPDK treats both alike.
TEST(FoundPort, IsClosedAndFoundAgain) {
    ASSERT_TRUE(test_eal());
    const DpdkLogCapture quiet;
    const std::string name = "net_null77";
    Result<std::uint16_t> port = find_port_of(name, name + ",size=512");
    ASSERT_TRUE(port);
    close_found_port(*port);
    EXPECT_FALSE(find_port_of(name, "net_nonesuch77")) << "it is gone";
    EXPECT_FALSE(find_port_with("02:00:00:00:00:77"));
    port = find_port_of(name, "net_nonesuch77");
    ASSERT_TRUE(port) << "a search by address brings it back";
    close_found_port(*port);
    port = find_port_of(name, name);
    ASSERT_TRUE(port) << "so does asking for it";
    close_found_port(*port);
}

TEST(Eal, GivesAWorkerThreadItsCache) {
    ASSERT_TRUE(test_eal());
    const WorkerThread worker;
    EXPECT_TRUE(worker.cached());
}

}  // namespace
}  // namespace bowline::dataplane::dpdk
