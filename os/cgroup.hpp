#pragma once

#include <cstdint>
#include <optional>
#include <string>

/// The limits of this process's control groups, of version 1 or 2. A limit may be on the process's own group, which
/// /proc/self/cgroup names, or on any group above it. The tightest one counts. Any thread.
namespace bowline::os {

/// How many more bytes the process can take, on the machine and in its groups, before it is killed, throttled or
/// swapped out. The page cache counts as free.
[[nodiscard]] std::uint64_t memory_left();

struct CpuQuota {
    double cpus = 0;
    std::uint64_t period_us = 0;
    std::string folder;  ///< of the group that has it
};
[[nodiscard]] std::optional<CpuQuota> cgroup_cpu_quota();

}  // namespace bowline::os
