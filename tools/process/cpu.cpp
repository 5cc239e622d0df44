#include "tools/process/cpu.hpp"

#include <cerrno>
#include <cstring>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "tools/support/system.hpp"
#include "tools/support/text.hpp"

namespace bowline::tools {

Result<void> check_cpu(int cpu) {
    const std::vector<int> before = allowed_cpus();
    // Test by pinning: isolated CPUs are allowed even though they are outside the initial affinity mask.
    const Result<void> tried = pin_this_thread(cpu);
    confine_this_thread(before);
    if (tried) {
        return {};
    }
    return Error{Error::Kind::configuration,
                 fmt::format("--cpu {}: this process may use the CPUs {}", cpu, joined(before, ", "))};
}

Result<void> pin_this_thread(int cpu) {
    if (!confine_this_thread({&cpu, 1})) {
        return Error{Error::Kind::system, fmt::format("--cpu {}: {}", cpu, std::strerror(errno))};
    }
    return {};
}

}  // namespace bowline::tools
