#pragma once

#include <memory>

#include "journal/disk.hpp"

namespace bowline::journal {

/// Runs up to 16 tasks at once, so that their syncs overlap. syncfs() would need no threads, but it also waits for the
/// files of other programs, and fails if one of those cannot be written.
///
/// The runner starts its threads when it first needs them, on the caller's CPUs, and does without those that the system
/// refuses. They end with it. `disk` outlives it.
[[nodiscard]] std::unique_ptr<TaskRunner> make_threaded_runner(Disk& disk);

}  // namespace bowline::journal
