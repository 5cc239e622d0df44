#pragma once

#include <algorithm>
#include <list>

#include "engine/threads/task.hpp"
#include "testing/scheduler.hpp"

namespace bowline::simulated {

/// How long a thread takes to wake up, including the work that it then does on a disk.
inline Duration wake_up_time(Scheduler& scheduler, bool uses_disk = false) {
    return uses_disk ? scheduler.random_time(Duration::us(50), Duration::us(500))
                     : scheduler.random_time(Duration::us(1), Duration::us(20));
}

/// Takes the steps of a process's background work, in place of its threads.
class Tasks {
public:
    explicit Tasks(Scheduler& scheduler) : scheduler_(scheduler) {}

    void add(engine::Task& task) { tasks_.push_back({&task}); }
    void remove(const engine::Task& task) {
        tasks_.remove_if([&](const Entry& entry) { return entry.task == &task; });
    }
    /// Each step on the machine's disk comes so much later.
    void set_disk_delay(Duration delay) { disk_delay_ = delay; }
    /// Looks whose alarm has rung, and returns the time of the next step.
    Time plan() {
        Time next = Time::never();
        for (Entry& entry : tasks_) {
            if (entry.heeds_alarm && !entry.task->alarm().armed()) {
                entry.heeds_alarm = false;
                entry.due = earlier(entry.due, scheduler_.now() + wake_up_time(scheduler_, entry.task->uses_disk()));
            }
            next = earlier(next, time_of(entry));
        }
        return next;
    }
    /// Takes the steps that are due by `time`.
    void run(Time time) {
        for (Entry& entry : tasks_) {
            if (time_of(entry) <= time) {
                const engine::Task::Pause pause = entry.task->take_step();
                entry.heeds_alarm = !pause.is_nap;
                entry.due = scheduler_.now() + std::max(pause.most, wake_up_time(scheduler_, entry.task->uses_disk()));
            }
        }
    }

private:
    struct Entry {
        engine::Task* task;
        Time due = Time::never();
        bool heeds_alarm = true;
    };

    [[nodiscard]] Time time_of(const Entry& entry) const {
        return entry.task->uses_own_disk() ? entry.due + disk_delay_ : entry.due;
    }

    Scheduler& scheduler_;
    Duration disk_delay_;
    std::list<Entry> tasks_;  ///< a step may add one
};

}  // namespace bowline::simulated
