#pragma once

#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

namespace bowline::tools {

/// Processor, kernel and huge pages; for each polling CPU: core, NUMA node, isolation, frequency governor.
[[nodiscard]] nlohmann::ordered_json machine_facts(const std::vector<int>& cpus);

/// Picks two polling CPUs from `allowed`, preferring isolated ones and separate cores.
[[nodiscard]] std::pair<int, int> two_cpus(const std::vector<int>& allowed);

/// Returns one sentence per condition, known in advance, that would distort results on these CPUs.
[[nodiscard]] std::vector<std::string> machine_warnings(const std::vector<int>& cpus);
/// Warns if `device_node` is not the CPU's NUMA node. Empty if it is, or is unknown (-1).
[[nodiscard]] std::vector<std::string> device_warnings(int device_node, int cpu);

/// Expands a CPU list such as "0-3,8".
[[nodiscard]] std::vector<int> cpus_in(const std::string& list);
/// Returns the other logical CPUs on the same core as `cpu`.
[[nodiscard]] std::vector<int> sibling_cpus(int cpu);

}  // namespace bowline::tools
