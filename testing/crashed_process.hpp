#pragma once

#include <map>
#include <stdexcept>
#include <string>
#include <utility>

#include "sim/journal/sim_disk.hpp"
#include "testing/engine_slot.hpp"
#include "testing/tasks.hpp"

namespace bowline::simulated {

using Crash = sim::SimDisk::Crash;

/// A process that has crashed, while its code still runs: the rest of a step, and then its cleanup.
///
/// A stack with frames of C, Java or Python cannot be discarded, and calls that suddenly failed would abort a correct
/// program. So the code goes on as if its machine were cut off from everything, with a clock of its own.
class CrashedProcess {
public:
    /// Ends a loop that waits for another node and ignores errors. The C API turns it into a status.
    struct Abandoned : std::runtime_error {
        using std::runtime_error::runtime_error;
    };

    CrashedProcess(Scheduler& scheduler, Tasks& tasks, Crash how) : scheduler_(scheduler), tasks_(tasks), how_(how) {}

    [[nodiscard]] Crash how() const { return how_; }
    /// How far its clock is ahead of the world's.
    [[nodiscard]] Duration waited() const { return waited_; }

    /// False once it has waited for longer than any step may.
    bool sleep(Duration time);
    /// These two may throw Abandoned.
    WaitResult wait(Duration timeout);
    void after_idle_poll(EngineSlot& engine);

    sim::SimDisk::Image disk;  ///< as it was at the crash
    /// By node and key. Only this process reads them.
    std::map<std::pair<std::string, std::string>, std::string> writes;

private:
    void abandon_if_overdue();

    Scheduler& scheduler_;
    Tasks& tasks_;
    Crash how_;
    Duration waited_;
    unsigned overdue_calls_ = 0;
};

}  // namespace bowline::simulated
