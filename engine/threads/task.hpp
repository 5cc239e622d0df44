#pragma once

#include <atomic>
#include <functional>
#include <thread>
#include <utility>
#include <vector>

#include "engine/threads/futex_alarm.hpp"
#include "protocol/time.hpp"

namespace bowline::engine {

class SimulatedMachine;

/// Where an engine's background work runs.
struct TaskPlace {
    std::vector<int> cpus = {};           ///< empty: those of the starting thread
    SimulatedMachine* machine = nullptr;  ///< nullptr: on threads
};

/// Background work in the form of a step, which a thread of its own or a simulation calls again and again.
///
/// A step that wants to sleep arms the alarm, looks for work once more, and returns the pause. A step that throws
/// std::bad_alloc is repeated a little later.
///
/// Thread: whoever owns it; any may ring the alarm.
class Task {
public:
    /// What follows a step.
    struct Pause {
        protocol::Duration most = {};
        bool is_nap = false;  ///< the alarm does not end it, so it costs other threads no system call
    };
    using Step = std::function<Pause()>;
    struct Kind {
        const char* name = nullptr;  ///< of the thread; nullptr: the process's
        bool uses_disk = false;      ///< it gets exact timers, or in a simulation the delay of a disk
        bool uses_etcd = false;      ///< in a simulation, that disk is not the machine's own
    };
    /// For a step that has nothing to do until the alarm rings.
    static constexpr protocol::Duration kLongPause = protocol::Duration::s(3600);

    Task(TaskPlace place, Kind kind) : place_(std::move(place)), kind_(kind) {}
    ~Task() { end(); }
    Task(const Task&) = delete;
    Task& operator=(const Task&) = delete;

    /// Throws as os::start_thread() does.
    void start(Step step);
    [[nodiscard]] bool is_running() const { return is_running_; }
    /// Waits for the present step, which is the last.
    void end();
    [[nodiscard]] FutexAlarm& alarm() { return alarm_; }

    [[nodiscard]] bool is_simulated() const { return place_.machine != nullptr; }
    [[nodiscard]] bool uses_disk() const { return kind_.uses_disk; }
    [[nodiscard]] bool uses_own_disk() const { return kind_.uses_disk && !kind_.uses_etcd; }
    /// For a simulation. Within a step, it does nothing.
    Pause take_step() {
        if (std::exchange(is_in_step_, true)) {
            return {};
        }
        const Pause pause = step_();
        is_in_step_ = false;
        return pause;
    }

private:
    void run();

    FutexAlarm alarm_;
    const TaskPlace place_;
    const Kind kind_;
    Step step_;
    std::thread thread_;
    std::atomic<bool> is_ending_{false};
    bool is_running_ = false;
    bool is_in_step_ = false;
};

}  // namespace bowline::engine
