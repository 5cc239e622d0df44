#pragma once

#include "os/cpus.hpp"
#include "os/descriptor.hpp"
#include "os/memory_limit.hpp"
#include "os/standard_descriptors.hpp"
#include "os/threads.hpp"

/// Wrappers of Linux: descriptors, threads, memory and CPU affinity.
namespace bowline::tools {

using os::allowed_cpus;
using os::confine_this_thread;
using os::Descriptor;
using os::explain_errno;
using os::explain_file_errno;
using os::start_thread;
using os::try_allocating;
using os::was_closed;

}  // namespace bowline::tools
