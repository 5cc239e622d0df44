#include "bench/command/cpu_watch.hpp"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <sstream>
#include <utility>

#include <fmt/format.h>

#include "bench/command/machine.hpp"
#include "tools/process/child_process.hpp"

namespace bowline::tools {

namespace {

// Above these shares, a busy sibling competes for the core's execution units and steal time shows in p99.
constexpr double kBusyShare = 0.05;
constexpr double kStolenShare = 0.01;
constexpr double kFrequencyChange = 0.05;

double frequency_khz(int cpu) {
    return std::strtod(read_file(fmt::format("/sys/devices/system/cpu/cpu{}/cpufreq/scaling_cur_freq", cpu)).c_str(),
                       nullptr);
}

}  // namespace

std::map<int, CpuTimes> cpu_times_in(const std::string& proc_stat) {
    std::map<int, CpuTimes> times;
    std::istringstream lines(proc_stat);
    for (std::string line; std::getline(lines, line);) {
        int cpu = 0;
        // user nice system idle iowait irq softirq steal
        double t[8] = {};
        if (std::sscanf(line.c_str(), "cpu%d %lf %lf %lf %lf %lf %lf %lf %lf", &cpu, &t[0], &t[1], &t[2], &t[3], &t[4],
                        &t[5], &t[6], &t[7]) == 9) {
            const double busy = t[0] + t[1] + t[2] + t[5] + t[6];
            times[cpu] = {busy, t[7], busy + t[3] + t[4] + t[7]};
        }
    }
    return times;
}

std::vector<std::string> warnings_between(const std::map<int, CpuTimes>& before, const std::map<int, CpuTimes>& after,
                                          const std::vector<int>& cpus,
                                          const std::vector<std::pair<int, int>>& siblings) {
    const auto share = [&](int cpu, double CpuTimes::*what) {
        const auto then = before.find(cpu);
        const auto now = after.find(cpu);
        if (then == before.end() || now == after.end() || now->second.all <= then->second.all) {
            return 0.0;
        }
        return (now->second.*what - then->second.*what) / (now->second.all - then->second.all);
    };
    std::vector<std::string> warnings;
    for (const int cpu : cpus) {
        if (const double stolen = share(cpu, &CpuTimes::stolen); stolen > kStolenShare) {
            warnings.push_back(
                fmt::format("the host took CPU {} away for {:.0f}% of the time, to run others", cpu, 100 * stolen));
        }
    }
    for (const auto& [cpu, sibling] : siblings) {
        if (const double busy = share(sibling, &CpuTimes::busy); busy > kBusyShare) {
            warnings.push_back(fmt::format("CPU {}, which shares the core of CPU {}, was busy for {:.0f}% of the time",
                                           sibling, cpu, 100 * busy));
        }
    }
    return warnings;
}

CpuWatch::CpuWatch(std::vector<int> cpus) : cpus_(std::move(cpus)), times_(cpu_times_in(read_file("/proc/stat"))) {
    for (const int cpu : cpus_) {
        if (const double khz = frequency_khz(cpu); khz > 0) {
            frequencies_[cpu] = khz;
        }
    }
}

std::vector<std::string> CpuWatch::warnings() const {
    std::vector<std::pair<int, int>> siblings;
    for (const int cpu : cpus_) {
        for (const int sibling : sibling_cpus(cpu)) {
            // A sibling that also polls gets a separate warning.
            if (std::find(cpus_.begin(), cpus_.end(), sibling) == cpus_.end()) {
                siblings.emplace_back(cpu, sibling);
            }
        }
    }
    std::vector<std::string> warnings =
        warnings_between(times_, cpu_times_in(read_file("/proc/stat")), cpus_, siblings);
    for (const auto& [cpu, khz] : frequencies_) {
        if (const double now = frequency_khz(cpu); std::abs(now - khz) > kFrequencyChange * khz) {
            warnings.push_back(
                fmt::format("CPU {} changed its frequency: {:.0f} MHz at the beginning, {:.0f} MHz at "
                            "the end",
                            cpu, khz / 1000, now / 1000));
        }
    }
    return warnings;
}

}  // namespace bowline::tools
