#pragma once

#include <span>
#include <vector>

namespace bowline::os {

/// The CPUs on which the calling thread may run, in ascending order.
[[nodiscard]] std::vector<int> allowed_cpus();

/// Lets the calling thread run only on `cpus`, which may be isolated ones outside allowed_cpus(). False, with errno, if
/// it may use none of them.
bool confine_this_thread(std::span<const int> cpus);

/// Those of `cpus` to which a thread of this process could be confined. The calling thread moves there for a moment.
[[nodiscard]] std::vector<int> usable_cpus(std::span<const int> cpus);

}  // namespace bowline::os
