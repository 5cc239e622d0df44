#pragma once

#include <cstddef>
#include <functional>

namespace bowline::tools {

/// Independent tasks whose results are reported in order.
struct ParallelTasks {
    std::size_t count = 0;
    unsigned jobs = 0;            ///< how many run at once, if the process has the descriptors; 0: one for each CPU
    std::size_t descriptors = 1;  ///< that one task may have open
    /// Runs on any thread.
    std::function<void(std::size_t index)> work;
    /// Called in the order of the indexes, as soon as that task and all before it are done.
    std::function<void(std::size_t index)> report;
    /// Called several times per second.
    std::function<void(std::size_t done)> show_progress;
};

/// Runs the tasks with oneTBB. The calling thread makes the reports and shows the progress. If a task throws, the
/// exception is passed on in the place of its report.
void run_in_parallel(const ParallelTasks& tasks);

}  // namespace bowline::tools
