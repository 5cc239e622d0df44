#include "tools/operate/machine_checks.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <filesystem>
#include <fstream>

#include <fmt/format.h>
#include <linux/capability.h>

#include "dataplane/udp/socket_buffer.hpp"
#include "protocol/joined.hpp"

namespace bowline::tools {

namespace {

constexpr std::uint64_t kPageMb = 2;
constexpr std::uint64_t kMb = std::uint64_t{1} << 20U;

std::string first_line(const std::string& path) {
    std::ifstream in(path);
    std::string line;
    std::getline(in, line);
    return line;
}

std::string cpu_folder(const std::string& root, int cpu) {
    return fmt::format("{}/sys/devices/system/cpu/cpu{}", root, cpu);
}

// Returns the NUMA node from the symlink in the CPU's sysfs directory, or -1 if there is none.
int node_of(const std::string& root, int cpu) {
    std::error_code ignored;
    for (const auto& entry : std::filesystem::directory_iterator(cpu_folder(root, cpu), ignored)) {
        const std::string name = entry.path().filename().string();
        int node = -1;
        if (name.starts_with("node") &&
            std::from_chars(name.data() + 4, name.data() + name.size(), node).ec == std::errc{}) {
            return node;
        }
    }
    return -1;
}

}  // namespace

std::vector<int> parse_cpu_list(const std::string& text) {
    std::vector<int> cpus;
    const char* at = text.data();
    const char* const end = at + text.size();
    constexpr int kCpusMax = 65536;
    while (at != end) {
        int first = 0;
        auto read = std::from_chars(at, end, first);
        int last = first;
        if (read.ec == std::errc{} && read.ptr != end && *read.ptr == '-') {
            read = std::from_chars(read.ptr + 1, end, last);
        }
        if (read.ec != std::errc{} || first < 0 || last >= kCpusMax) {
            break;
        }
        for (int cpu = first; cpu <= last; ++cpu) {
            cpus.push_back(cpu);
        }
        if (read.ptr == end || *read.ptr != ',') {
            break;
        }
        at = read.ptr + 1;
    }
    return cpus;
}

Finding check_hugepages(Config::Hugepages wanted, std::uint64_t needed_mb, std::uint64_t available_mb,
                        std::uint64_t taken_mb) {
    const std::string mend =
        fmt::format("hugepage-setup --apply --pages {}", (taken_mb + needed_mb + kPageMb - 1) / kPageMb);
    if (wanted == Config::Hugepages::off) {
        return {"hugepages", Verdict::slows, "hugepages = \"off\": packets use ordinary pages", "-o hugepages=auto"};
    }
    std::string reason = fmt::format("{} MB needed, {} MB free", needed_mb, available_mb);
    if (available_mb >= needed_mb) {
        return {"hugepages", Verdict::good, std::move(reason), ""};
    }
    if (wanted == Config::Hugepages::on) {
        return {"hugepages", Verdict::stops, reason + ", and hugepages = \"on\"", mend};
    }
    return {"hugepages", Verdict::slows, reason + ": packets will use ordinary pages", mend};
}

Finding check_stale_files(const std::vector<std::string>& stale) {
    if (stale.empty()) {
        return {"stale files", Verdict::good, "no dead process has left any", ""};
    }
    return {"stale files", Verdict::slows,
            fmt::format("left by dead processes and still holding memory: {}", protocol::joined(stale, ", ")),
            "bowline doctor --reclaim"};
}

Finding check_memlock(std::uint64_t limit, std::uint64_t needed_mb, bool pins_memory, bool privileged) {
    const std::string value = limit == ~std::uint64_t{0} ? "unlimited" : fmt::format("{} KiB", limit >> 10U);
    if (!pins_memory) {
        return {"memlock", Verdict::good, value + "; counts only for af_xdp and PCI devices", ""};
    }
    if (privileged || limit / kMb >= needed_mb) {
        return {"memlock", Verdict::good, value + (privileged ? "; does not apply to this process" : ""), ""};
    }
    return {"memlock", Verdict::stops, fmt::format("{}, and the driver pins {} MB", value, needed_mb),
            "ulimit -l unlimited (LimitMEMLOCK=infinity in a systemd unit)"};
}

Finding check_socket_buffer(std::uint64_t rmem_bytes, std::uint32_t window_pkts, std::uint32_t mtu) {
    const std::uint64_t fit = dataplane::udp::packets_that_fit(rmem_bytes, mtu);
    if (fit >= window_pkts) {
        return {"socket buffer", Verdict::good, fmt::format("holds a window of {} packets", window_pkts), ""};
    }
    return {"socket buffer", Verdict::slows,
            fmt::format("net.core.rmem_max is {}, which limits the window to {} of {} packets", rmem_bytes, fit,
                        window_pkts),
            fmt::format("sysctl -w net.core.rmem_max={}", dataplane::udp::rmem_bytes_for(window_pkts, mtu))};
}

Finding check_clock_source(const std::string& root) {
    const std::string folder = root + "/sys/devices/system/clocksource/clocksource0";
    const std::string current = first_line(folder + "/current_clocksource");
    // Clock sources readable without a system call: vdso(7). Every arm64 machine has the last one.
    if (current == "tsc" || current == "kvm-clock" || current == "hyperv_clocksource_tsc_page" ||
        current == "arch_sys_counter") {
        return {"clock", Verdict::good, current + ": read without a system call", ""};
    }
    const std::string offered = " " + first_line(folder + "/available_clocksource") + " ";
    const std::string best = offered.contains(" arch_sys_counter ") ? "arch_sys_counter" : "tsc";
    return {"clock", Verdict::slows,
            fmt::format("the kernel's clock is '{}', not {}: reading it is a system call", current, best),
            offered.contains(" " + best + " ")
                ? "echo " + best + " >/sys/devices/system/clocksource/clocksource0/current_clocksource"
                : "boot with the kernel parameter tsc=reliable, if the machine's TSC is stable"};
}

Finding check_cores(const std::string& root, std::optional<int> pinned, const std::vector<int>& allowed) {
    const std::vector<int> isolated = parse_cpu_list(first_line(root + "/sys/devices/system/cpu/isolated"));
    const auto usable = std::find_if(isolated.begin(), isolated.end(), [&](int cpu) {
        return std::find(allowed.begin(), allowed.end(), cpu) != allowed.end();
    });
    if (!pinned) {
        const int best = usable != isolated.end() ? *usable : allowed.empty() ? 0 : allowed.back();
        return {"cores", Verdict::slows,
                fmt::format(
                    "the polling thread is not pinned to any of the {} CPUs that it may use: the scheduler moves it "
                    "about",
                    allowed.size()),
                fmt::format("--cpu {0} (inline), -o cpu={0} (dedicated)", best)};
    }
    if (std::find(allowed.begin(), allowed.end(), *pinned) == allowed.end()) {
        return {"cores", Verdict::stops,
                fmt::format("CPU {} is not one of those that this process may use: {}", *pinned,
                            protocol::joined(allowed, ", ")),
                "choose one of them, or extend the set with taskset or the service's CPUAffinity="};
    }
    if (std::find(isolated.begin(), isolated.end(), *pinned) == isolated.end()) {
        return {"cores", Verdict::slows,
                fmt::format("CPU {} is shared: the scheduler puts other work on it, too", *pinned),
                fmt::format("boot with the kernel parameters isolcpus={0} nohz_full={0} rcu_nocbs={0}", *pinned)};
    }
    return {"cores", Verdict::good, fmt::format("CPU {} is isolated", *pinned), ""};
}

Finding check_background_cpus(const std::string& root, const std::vector<int>& polling,
                              const std::vector<int>& background, std::vector<int> others) {
    if (background.empty()) {
        return {"background", Verdict::stops, "this process may run on none of the CPUs in 'background_cpus'",
                "name others, or leave the setting out"};
    }
    std::vector<int> taken = polling;  // with the other hardware threads of their cores
    for (const int cpu : polling) {
        for (const int sibling : parse_cpu_list(first_line(cpu_folder(root, cpu) + "/topology/thread_siblings_list"))) {
            taken.push_back(sibling);
        }
    }
    const auto is_taken = [&](int cpu) { return std::ranges::find(taken, cpu) != taken.end(); };
    const auto shared = std::ranges::find_if(background, is_taken);
    if (shared == background.end()) {
        return {"background", Verdict::good, "the engine's other threads keep off the cores that poll", ""};
    }
    std::erase_if(others, is_taken);
    return {"background", Verdict::slows,
            fmt::format("the engine's other threads may run on CPU {}, whose core polls: each wake-up delays messages",
                        *shared),
            others.empty() ? "give the process one more core, and name it in 'background_cpus'"
                           : "-o background_cpus=" + protocol::joined(others, ",")};
}

Finding check_cpu_quota(const os::CpuQuota& quota, std::size_t allowed) {
    std::string reason = fmt::format("{} has a CPU quota of {:g} CPUs, and this process may run on {}", quota.folder,
                                     quota.cpus, allowed);
    if (quota.cpus >= static_cast<double>(allowed)) {
        return {"cpu quota", Verdict::good, std::move(reason), ""};
    }
    return {
        "cpu quota", Verdict::slows,
        fmt::format("{}: each thread that polls takes a whole CPU, and once the quota is used up, the kernel stops "
                    "all threads for up to {:g} ms",
                    reason, static_cast<double>(quota.period_us) / 1000),
        "remove the quota (CPUQuota= in a service, --cpus in Docker, limits.cpu in Kubernetes), and give the process "
        "CPUs of its own instead"};
}

Finding check_governor(const std::string& root, std::optional<int> cpu) {
    std::vector<int> cpus =
        cpu ? std::vector<int>{*cpu} : parse_cpu_list(first_line(root + "/sys/devices/system/cpu/online"));
    for (const int each : cpus) {
        const std::string governor = first_line(cpu_folder(root, each) + "/cpufreq/scaling_governor");
        if (!governor.empty() && governor != "performance") {
            return {"governor", Verdict::slows, fmt::format("CPU {} has the governor '{}'", each, governor),
                    "cpupower frequency-set --governor performance"};
        }
    }
    return {"governor", Verdict::good, "nothing slows the CPU down to save power", ""};
}

Finding check_numa(const std::string& root, int device_node, std::optional<int> cpu) {
    const int cpu_node = cpu ? node_of(root, *cpu) : -1;
    if (device_node < 0 || cpu_node < 0 || device_node == cpu_node) {
        return {
            "numa", Verdict::good,
            device_node < 0 ? "the device belongs to no node" : fmt::format("the device is on node {}", device_node),
            ""};
    }
    const std::string cpus = first_line(fmt::format("{}/sys/devices/system/node/node{}/cpulist", root, device_node));
    return {"numa", Verdict::slows,
            fmt::format("the device is on node {}, CPU {} on node {}: every packet crosses nodes", device_node, *cpu,
                        cpu_node),
            fmt::format("pin to one of the CPUs {}", cpus)};
}

Finding check_link(const InterfaceFacts& interface) {
    if (!interface.exists) {
        return {"link", Verdict::stops, fmt::format("there is no interface '{}' here", interface.name),
                "bowline devices"};
    }
    if (!interface.up) {
        return {"link", Verdict::unreachable, fmt::format("interface '{}' is down", interface.name),
                fmt::format("ip link set dev {} up", interface.name)};
    }
    if (!interface.carrier) {
        return {"link", Verdict::unreachable,
                fmt::format("interface '{}' is up but has no carrier: check the cable, switch port, or the other "
                            "interface of the pair",
                            interface.name),
                ""};
    }
    return {"link", Verdict::good, fmt::format("interface '{}' is up", interface.name), ""};
}

Finding check_own_address(const std::string& address, const std::string& holder) {
    if (holder.empty()) {
        return {"kernel address", Verdict::good, fmt::format("the kernel does not have {}", address), ""};
    }
    return {"kernel address", Verdict::slows,
            fmt::format("the kernel has {} on '{}', too, and answers every packet with \"port unreachable\". If ssh or "
                        "another program uses that address, leave it there and give the engine another",
                        address, holder),
            // Without its prefix length, `del` finds only an IPv4 address.
            (!address.contains(':') ? fmt::format("ip address del {} dev {}", address, holder)
                                    : fmt::format("ip address flush dev {} to {}", holder, address)) +
                ", or another address for the engine"};
}

Finding check_forwarding(const std::string& root, const std::string& interface) {
    constexpr const char* of_interface = "/proc/sys/net/ipv4/conf/{}/forwarding";
    const std::string value = first_line(root + fmt::format(of_interface, interface.empty() ? "all" : interface));
    const std::string where = interface.empty() ? "" : fmt::format(" for '{}'", interface);
    if (value.empty() || value == "0") {
        return {"forwarding", Verdict::good, "ip_forward is off" + where, ""};
    }
    // The advice is for one interface: containers on this machine may depend on the others.
    return {"forwarding", Verdict::slows,
            fmt::format("ip_forward is on{}: with af_packet and pcap the kernel routes the engine's packets a second "
                        "time and sends redirects",
                        where),
            "echo 0 >" + fmt::format(of_interface, interface.empty() ? "INTERFACE" : interface)};
}

Finding check_ipv6_forwarding(const std::string& root, const protocol::wire::IpAddress& address) {
    const std::string value = first_line(root + "/proc/sys/net/ipv6/conf/all/forwarding");
    if (value.empty() || value == "0") {
        return {"IPv6 forwarding", Verdict::good, "is off", ""};
    }
    // A line begins with the prefix and its length in hexadecimal. Routes that discard have the loopback interface.
    const std::array<std::uint32_t, 4> words = address.words();
    const std::string host_route = fmt::format("{:08x}{:08x}{:08x}{:08x} 80 ", words[0], words[1], words[2], words[3]);
    std::ifstream routes(root + "/proc/net/ipv6_route");
    for (std::string line; std::getline(routes, line);) {
        if (line.starts_with(host_route) && line.ends_with(" lo")) {
            return {"IPv6 forwarding", Verdict::good, "is on, but a route discards the engine's packets", ""};
        }
    }
    return {"IPv6 forwarding", Verdict::slows,
            "is on: with af_packet and pcap the kernel routes the engine's packets a second time",
            "ip -6 route add blackhole " + address.to_string()};
}

bool may_lock_memory(const std::string& root) {
    std::ifstream status(root + "/proc/self/status");
    std::uint64_t effective = 0;
    for (std::string word; status >> word;) {
        if (word == "CapEff:") {
            status >> std::hex >> effective;
        }
    }
    return (effective >> CAP_IPC_LOCK & 1U) != 0;
}

Finding check_interface_mtu(const InterfaceFacts& interface, std::uint32_t mtu) {
    std::string reason = fmt::format("mtu = {}; interface '{}' has an MTU of {}", mtu, interface.name, interface.mtu);
    if (interface.mtu >= mtu) {
        return {"mtu", Verdict::good, std::move(reason), ""};
    }
    return {"mtu", Verdict::stops, std::move(reason),
            fmt::format("ip link set dev {} mtu {} (or -o mtu={})", interface.name, mtu, interface.mtu)};
}

}  // namespace bowline::tools
