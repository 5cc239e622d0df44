#include "os/cpus.hpp"

#include <cstddef>

#include <sched.h>

namespace bowline::os {

std::vector<int> allowed_cpus() {
    cpu_set_t set;
    CPU_ZERO(&set);
    sched_getaffinity(0, sizeof set, &set);
    std::vector<int> cpus;
    for (int cpu = 0; cpu < CPU_SETSIZE; ++cpu) {
        if (CPU_ISSET(static_cast<std::size_t>(cpu), &set)) {
            cpus.push_back(cpu);
        }
    }
    return cpus;
}

bool confine_this_thread(std::span<const int> cpus) {
    cpu_set_t set;
    CPU_ZERO(&set);
    for (const int cpu : cpus) {
        CPU_SET(static_cast<std::size_t>(cpu), &set);  // ignores a number that is out of range
    }
    return sched_setaffinity(0, sizeof set, &set) == 0;
}

std::vector<int> usable_cpus(std::span<const int> cpus) {
    const std::vector<int> before = allowed_cpus();
    std::vector<int> usable = confine_this_thread(cpus) ? allowed_cpus() : std::vector<int>();
    confine_this_thread(before);
    return usable;
}

}  // namespace bowline::os
