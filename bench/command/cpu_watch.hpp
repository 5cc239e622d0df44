#pragma once

#include <map>
#include <string>
#include <vector>

namespace bowline::tools {

/// One CPU's times since boot, in kernel ticks.
struct CpuTimes {
    double busy = 0;    ///< non-idle time, for any process
    double stolen = 0;  ///< runnable while the host ran something else
    double all = 0;
};
/// Parses the text of /proc/stat into per-CPU times.
[[nodiscard]] std::map<int, CpuTimes> cpu_times_in(const std::string& proc_stat);

/// Monitors the polling threads' cores during a measurement.
class CpuWatch {
public:
    explicit CpuWatch(std::vector<int> cpus);
    /// Returns one sentence per disturbance since construction: busy siblings, steal time, frequency changes.
    [[nodiscard]] std::vector<std::string> warnings() const;

private:
    std::vector<int> cpus_;
    std::map<int, CpuTimes> times_;
    std::map<int, double> frequencies_;  ///< kHz, for CPUs that report it
};

/// Derives warnings from two /proc/stat snapshots. Pure.
[[nodiscard]] std::vector<std::string> warnings_between(const std::map<int, CpuTimes>& before,
                                                        const std::map<int, CpuTimes>& after,
                                                        const std::vector<int>& cpus,
                                                        const std::vector<std::pair<int, int>>& siblings);

}  // namespace bowline::tools
