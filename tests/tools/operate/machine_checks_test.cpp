#include "tools/operate/machine_checks.hpp"

#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include "../scratch_folder.hpp"
#include "tools/operate/cloud_checks.hpp"

namespace bowline::tools {

namespace {

/// A fake machine with only the files that the test writes.
class MadeUpMachine {
public:
    void write(const std::string& path, const std::string& line) {
        const std::string file = folder_ / path;
        std::filesystem::create_directories(std::filesystem::path(file).parent_path());
        std::ofstream(file) << line << '\n';
    }
    void make_folder(const std::string& path) { std::filesystem::create_directories(folder_ / path); }
    [[nodiscard]] const std::string& root() const { return folder_.path(); }

private:
    ScratchFolder folder_;
};

const std::vector<int> kAllowed = {0, 1, 2, 3};

}  // namespace

TEST(SocketBufferCheck, NamesTheLimitWithWhichTheWindowFits) {
    const Finding small = check_socket_buffer(212'992, 1024, 1500);
    EXPECT_EQ(small.verdict, Finding::Verdict::slows);
    EXPECT_EQ(small.reason, "net.core.rmem_max is 212992, which limits the window to 138 of 1024 packets");
    EXPECT_EQ(small.mend, "sysctl -w net.core.rmem_max=1572864");
    EXPECT_EQ(check_socket_buffer(1'572'864, 1024, 1500).verdict, Finding::Verdict::good);
    EXPECT_EQ(check_socket_buffer(1'572'863, 1024, 1500).verdict, Finding::Verdict::slows);
}

TEST(MachineChecks, ReadsCpuListsUntilTheyAreNonsense) {
    EXPECT_EQ(parse_cpu_list("0-2,5"), (std::vector<int>{0, 1, 2, 5}));
    EXPECT_EQ(parse_cpu_list("7"), std::vector<int>{7});
    EXPECT_TRUE(parse_cpu_list("").empty());
    EXPECT_EQ(parse_cpu_list("3,x"), std::vector<int>{3});
    EXPECT_TRUE(parse_cpu_list("0-99999999").empty());
}

TEST(MachineChecks, WantsAsManyHugepagesAsTheEngineTakes) {
    EXPECT_EQ(check_hugepages(Config::Hugepages::auto_, 82, 82).verdict, Verdict::good);
    const Finding few = check_hugepages(Config::Hugepages::auto_, 83, 82);
    EXPECT_EQ(few.verdict, Verdict::slows);
    EXPECT_EQ(few.mend, "hugepage-setup --apply --pages 42");
    EXPECT_EQ(check_hugepages(Config::Hugepages::auto_, 83, 82, 200).mend, "hugepage-setup --apply --pages 142");
    EXPECT_EQ(check_hugepages(Config::Hugepages::on, 83, 82).verdict, Verdict::stops);
    EXPECT_EQ(check_hugepages(Config::Hugepages::off, 83, 1000).verdict, Verdict::slows);
}

TEST(MachineChecks, MemlockCountsForDriversThatPinMemoryOnly) {
    constexpr std::uint64_t limit = 8U << 20U;
    EXPECT_EQ(check_memlock(limit, 82, false, false).verdict, Verdict::good);
    EXPECT_EQ(check_memlock(limit, 82, true, true).verdict, Verdict::good);
    EXPECT_EQ(check_memlock(limit, 82, true, false).verdict, Verdict::stops);
    EXPECT_EQ(check_memlock(~std::uint64_t{0}, 82, true, false).verdict, Verdict::good);
}

TEST(MachineChecks, AClockThatIsASystemCallSlows) {
    MadeUpMachine machine;
    const std::string folder = "sys/devices/system/clocksource/clocksource0/";
    machine.write(folder + "current_clocksource", "tsc");
    EXPECT_EQ(check_clock_source(machine.root()).verdict, Verdict::good);
    machine.write(folder + "current_clocksource", "kvm-clock");
    EXPECT_EQ(check_clock_source(machine.root()).verdict, Verdict::good);
    machine.write(folder + "current_clocksource", "hpet");
    machine.write(folder + "available_clocksource", "hpet acpi_pm");
    EXPECT_EQ(check_clock_source(machine.root()).verdict, Verdict::slows);
    EXPECT_NE(check_clock_source(machine.root()).mend.find("tsc=reliable"), std::string::npos);
    machine.write(folder + "available_clocksource", "tsc hpet acpi_pm");
    EXPECT_EQ(check_clock_source(machine.root()).mend.find("echo tsc >/sys/"), 0U);
    machine.write(folder + "available_clocksource", "arch_sys_counter jiffies");
    EXPECT_EQ(check_clock_source(machine.root()).mend.find("echo arch_sys_counter >/sys/"), 0U);
    machine.write(folder + "current_clocksource", "arch_sys_counter");
    EXPECT_EQ(check_clock_source(machine.root()).verdict, Verdict::good);
}

TEST(MachineChecks, APollingThreadWantsAnIsolatedCore) {
    MadeUpMachine machine;
    machine.write("sys/devices/system/cpu/isolated", "2-3");
    const Finding adrift = check_cores(machine.root(), std::nullopt, kAllowed);
    EXPECT_EQ(adrift.verdict, Verdict::slows);
    EXPECT_EQ(adrift.mend.find("--cpu 2 "), 0U) << adrift.mend;
    EXPECT_EQ(check_cores(machine.root(), 1, kAllowed).verdict, Verdict::slows);
    EXPECT_EQ(check_cores(machine.root(), 3, kAllowed).verdict, Verdict::good);
    EXPECT_EQ(check_cores(machine.root(), 4, kAllowed).verdict, Verdict::stops);
}

TEST(MachineChecks, BackgroundThreadsOnACoreThatPollsSlow) {
    MadeUpMachine machine;
    machine.write("sys/devices/system/cpu/cpu3/topology/thread_siblings_list", "2-3");
    const Finding shared = check_background_cpus(machine.root(), {3}, {0, 1, 2, 3}, {0, 1, 2, 3});
    EXPECT_EQ(shared.verdict, Verdict::slows);
    EXPECT_EQ(shared.mend, "-o background_cpus=0,1");
    EXPECT_EQ(check_background_cpus(machine.root(), {3}, {2}, {0, 1, 2, 3}).verdict, Verdict::slows);
    EXPECT_EQ(check_background_cpus(machine.root(), {3}, {0, 1}, {0, 1, 2, 3}).verdict, Verdict::good);
    EXPECT_EQ(check_background_cpus(machine.root(), {3}, {}, {0, 1, 2, 3}).verdict, Verdict::stops);
}

TEST(MachineChecks, AGovernorThatSavesPowerSlows) {
    MadeUpMachine machine;
    machine.write("sys/devices/system/cpu/online", "0-1");
    EXPECT_EQ(check_governor(machine.root(), std::nullopt).verdict, Verdict::good);  // a virtual machine has none
    machine.write("sys/devices/system/cpu/cpu0/cpufreq/scaling_governor", "performance");
    machine.write("sys/devices/system/cpu/cpu1/cpufreq/scaling_governor", "powersave");
    EXPECT_EQ(check_governor(machine.root(), 0).verdict, Verdict::good);
    EXPECT_EQ(check_governor(machine.root(), 1).verdict, Verdict::slows);
    EXPECT_EQ(check_governor(machine.root(), std::nullopt).verdict, Verdict::slows);
}

TEST(MachineChecks, ADeviceOnAnotherNodeSlows) {
    MadeUpMachine machine;
    machine.make_folder("sys/devices/system/cpu/cpu0/node0");
    machine.make_folder("sys/devices/system/cpu/cpu9/node1");
    machine.write("sys/devices/system/node/node1/cpulist", "8-15");
    EXPECT_EQ(check_numa(machine.root(), 1, 9).verdict, Verdict::good);
    EXPECT_EQ(check_numa(machine.root(), -1, 0).verdict, Verdict::good);
    const Finding far = check_numa(machine.root(), 1, 0);
    EXPECT_EQ(far.verdict, Verdict::slows);
    EXPECT_NE(far.mend.find("8-15"), std::string::npos);
}

TEST(MachineChecks, TellsTheWaysApartInWhichALinkIsDown) {
    InterfaceFacts eth0 = {"eth0", false, false, false, 1500};
    EXPECT_EQ(check_link(eth0).verdict, Verdict::stops);
    eth0.exists = true;
    EXPECT_EQ(check_link(eth0).mend, "ip link set dev eth0 up");
    eth0.up = true;
    EXPECT_EQ(check_link(eth0).verdict, Verdict::unreachable);
    EXPECT_TRUE(check_link(eth0).mend.empty());
    EXPECT_EQ(check_own_address("10.0.0.1", "").verdict, Verdict::good);
    EXPECT_EQ(check_own_address("10.0.0.1", "eth0").verdict, Verdict::slows);
    eth0.carrier = true;
    EXPECT_EQ(check_link(eth0).verdict, Verdict::good);
    EXPECT_EQ(check_interface_mtu(eth0, 1500).verdict, Verdict::good);
    EXPECT_EQ(check_interface_mtu(eth0, 9000).verdict, Verdict::stops);
}

TEST(MachineChecks, KnowsCloudsByTheirDevices) {
    MadeUpMachine machine;
    const std::string card = "sys/bus/pci/devices/0000:00:06.0/";
    const auto advice_with = [&](const char* vendor, const char* product) {
        machine.write(card + "vendor", vendor);
        machine.write(card + "device", product);
        const Findings findings = check_cloud(machine.root(), "");
        return findings.empty() ? "" : findings.back().reason.substr(0, findings.back().reason.find(':'));
    };
    EXPECT_EQ(advice_with("0x15b3", "0x1016"), "");
    EXPECT_EQ(advice_with("0x1ae0", "0x0042"), "Google Cloud (gVNIC)");
    EXPECT_EQ(advice_with("0x1d0f", "0xec20"), "AWS (ENA)");
    std::filesystem::create_symlink("vfio-pci", machine.root() + "/" + card + "driver");
    EXPECT_EQ(check_cloud(machine.root(), "0000:00:06.0").back().check, "write combining");
    machine.write("sys/bus/vmbus/devices/one/class_id", "{f8615163-df3e-46c5-913f-f2d2f965ed0e}");
    EXPECT_EQ(advice_with("0x8086", "0x7110"), "Azure or Hyper-V (NetVSC alone)");
    EXPECT_EQ(advice_with("0x15b3", "0x1016"), "Azure or Hyper-V (NetVSC with a virtual function)");
    EXPECT_EQ(advice_with("0x1414", "0x00ba"), "Azure (MANA)");
}

}  // namespace bowline::tools
