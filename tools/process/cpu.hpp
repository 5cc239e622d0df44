#pragma once

#include "bowline/result.hpp"

namespace bowline::tools {

/// Whether this process may run on `cpu`, isolated or not; the error lists those that it has.
Result<void> check_cpu(int cpu);

/// Pins the calling thread to one CPU. Call after the engine starts: new threads inherit affinity, and the control
/// thread must not compete with a polling thread.
Result<void> pin_this_thread(int cpu);

}  // namespace bowline::tools
