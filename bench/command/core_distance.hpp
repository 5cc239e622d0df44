#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <utility>

namespace bowline::tools {

/// Returns a word's round-trip time between two CPUs in ns, as the median of a few thousand trips. Takes a few
/// milliseconds, with one thread pinned to each CPU.
[[nodiscard]] double core_distance_ns(std::pair<int, int> cpus);

/// Shared memory is several times faster between near cores than between far ones, and a hypervisor moves virtual CPUs
/// at any time. Samples are therefore compared only within a class.
enum class CoreClass : std::uint8_t {
    adjacent,  ///< under 100 ns: two threads of one core, or a very fast shared cache
    near,      ///< under 300 ns: a shared last-level cache
    far,       ///< another die or socket
    remote,    ///< not probed: the other end is on another host
    unsteady,  ///< the CPUs were moved or in use by others: not a valid sample
};
inline constexpr std::array kSteadyCoreClasses = {CoreClass::adjacent, CoreClass::near, CoreClass::far,
                                                  CoreClass::remote};
/// No two cores are this far apart; something else was running on one of them.
inline constexpr double kCoreDistanceMaxNs = 2000;

/// The class of probes that were taken around some samples. They are unsteady if one is more than twice another.
[[nodiscard]] CoreClass core_class(std::span<const double> distances_ns);
[[nodiscard]] const char* name_of(CoreClass core_class);

}  // namespace bowline::tools
