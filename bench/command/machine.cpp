#include "bench/command/machine.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <thread>

#include <fmt/format.h>
#include <sys/utsname.h>

#include "os/cpus.hpp"
#include "os/wall_clock.hpp"
#include "tools/process/child_process.hpp"

namespace bowline::tools {

namespace {

/// Returns a file's first line without the newline, or an empty string.
std::string first_line(const std::string& path) {
    const std::string text = read_file(path);
    return text.substr(0, text.find('\n'));
}

/// The value of the first `KEY : VALUE` line.
std::string value_of(const std::string& text, const std::string& key) {
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        const std::size_t colon = line.find(':');
        if (line.compare(0, key.size(), key) == 0 && colon != std::string::npos) {
            const std::size_t begin = line.find_first_not_of(" \t", colon + 1);
            return begin == std::string::npos ? "" : line.substr(begin);
        }
    }
    return "";
}

std::string cpu_file(int cpu, const char* name) { return fmt::format("/sys/devices/system/cpu/cpu{}/{}", cpu, name); }
std::string siblings(int cpu) { return first_line(cpu_file(cpu, "topology/thread_siblings_list")); }
std::string governor(int cpu) { return first_line(cpu_file(cpu, "cpufreq/scaling_governor")); }
bool is_virtual() { return read_file("/proc/cpuinfo").contains(" hypervisor"); }

bool contains(const std::vector<int>& cpus, int cpu) { return std::find(cpus.begin(), cpus.end(), cpu) != cpus.end(); }
std::vector<int> isolated() { return cpus_in(first_line("/sys/devices/system/cpu/isolated")); }
std::vector<int> without_ticks() { return cpus_in(first_line("/sys/devices/system/cpu/nohz_full")); }

/// Returns -1 if unknown.
int numa_node(int cpu) {
    std::error_code ignored;
    for (const auto& entry : std::filesystem::directory_iterator(cpu_file(cpu, ""), ignored)) {
        const std::string name = entry.path().filename().string();
        if (name.rfind("node", 0) == 0 && name.size() > 4) {
            return std::atoi(name.c_str() + 4);
        }
    }
    return -1;
}

}  // namespace

std::vector<int> cpus_in(const std::string& list) {
    std::vector<int> cpus;
    std::istringstream parts(list);
    for (std::string part; std::getline(parts, part, ',');) {
        int first = 0;
        int last = 0;
        const int read = std::sscanf(part.c_str(), "%d-%d", &first, &last);
        for (int cpu = first; read > 0 && cpu <= (read == 2 ? last : first); ++cpu) {
            cpus.push_back(cpu);
        }
    }
    return cpus;
}

std::vector<int> sibling_cpus(int cpu) {
    std::vector<int> others = cpus_in(siblings(cpu));
    others.erase(std::remove(others.begin(), others.end(), cpu), others.end());
    return others;
}

nlohmann::ordered_json machine_facts(const std::vector<int>& cpus) {
    utsname system{};
    uname(&system);
    const std::string memory = read_file("/proc/meminfo");
    nlohmann::ordered_json facts = {{"cpu", value_of(read_file("/proc/cpuinfo"), "model name")},
                                    {"cpus", std::thread::hardware_concurrency()},
                                    {"virtual_machine", is_virtual()},
                                    {"kernel", fmt::format("{} {}", system.sysname, system.release)},
                                    {"memory", value_of(memory, "MemTotal")},
                                    {"huge_pages_free", value_of(memory, "HugePages_Free")},
                                    {"load_average", first_line("/proc/loadavg")}};
    for (const int cpu : cpus) {
        const std::string governed = governor(cpu);
        facts["polling_cpus"].push_back({{"cpu", cpu},
                                         {"core_shared_with", sibling_cpus(cpu)},
                                         {"numa_node", numa_node(cpu)},
                                         {"isolated", contains(isolated(), cpu)},
                                         {"nohz_full", contains(without_ticks(), cpu)},
                                         {"governor", governed.empty() ? "not visible" : governed}});
    }
    return facts;
}

std::pair<int, int> two_cpus(const std::vector<int>& allowed) {
    const std::vector<int> quiet = isolated();
    std::vector<int> order = allowed;
    std::stable_partition(order.begin(), order.end(), [&](int cpu) { return contains(quiet, cpu); });
    const int first = order.front();
    const std::string core = siblings(first);
    const auto other = std::find_if(order.begin() + 1, order.end(), [&](int cpu) { return siblings(cpu) != core; });
    return {first, other != order.end() ? *other : order.back()};
}

std::vector<std::string> device_warnings(int device_node, int cpu) {
    const int node = numa_node(cpu);
    if (device_node < 0 || node < 0 || device_node == node) {
        return {};
    }
    return {fmt::format("the device is on NUMA node {}, CPU {} on node {}: every packet crosses between them",
                        device_node, cpu, node)};
}

std::vector<std::string> machine_warnings(const std::vector<int>& cpus) {
    std::vector<std::string> warnings;
    const std::size_t allowed = os::allowed_cpus().size();
    if (allowed < cpus.size() + 2) {
        warnings.push_back(
            fmt::format("only {} CPUs may be used: all other work has to interrupt the polling threads", allowed));
    }
    for (std::size_t i = 0; i < cpus.size(); ++i) {
        const int cpu = cpus[i];
        for (std::size_t other = 0; other < i; ++other) {
            if (contains(sibling_cpus(cpu), cpus[other])) {
                warnings.push_back(fmt::format("the CPUs {} and {} share one core", cpus[other], cpu));
            }
        }
        const std::string governed = governor(cpu);
        if (!governed.empty() && governed != "performance") {
            warnings.push_back(
                fmt::format("CPU {} changes its frequency (governor '{}'; 'performance' would not)", cpu, governed));
        }
    }
    const std::vector<int> quiet = isolated();
    if (!std::all_of(cpus.begin(), cpus.end(), [&](int cpu) { return contains(quiet, cpu); })) {
        warnings.emplace_back(
            "the polling CPUs are not isolated (isolcpus): the scheduler runs other work on them, which shows in p99 "
            "and above");
    }
    double load[1] = {0};
    if (getloadavg(load, 1) == 1 && load[0] > 0.5) {
        warnings.push_back(
            fmt::format("other processes were running: the load average was {:.2f} at the start", load[0]));
    }
    if (is_virtual()) {
        warnings.emplace_back("a virtual machine: its host moves and interrupts CPUs; only ratios are meaningful");
    }
    if (std::string(BOWLINE_BUILD_TYPE) != "release") {
        warnings.emplace_back("not a release build (" BOWLINE_BUILD_TYPE ")");
    }
    return warnings;
}

}  // namespace bowline::tools
