#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "bowline/testing.h"
#include "sim/journal/sim_disk.hpp"
#include "testing/crashed_process.hpp"
#include "testing/engine_slot.hpp"
#include "testing/store.hpp"
#include "testing/tasks.hpp"

namespace bowline::simulated {

/// What the open faults do to one machine.
struct Impairments {
    bool is_paused = false;
    bool is_disk_full = false;
    bool awaits_crash_point = false;
    Duration clock_skew;
    Duration disk_delay;
    Duration step_time;  ///< the least time between two steps

    /// Whether the program may crash or stand still inside a step.
    [[nodiscard]] bool watches_sends() const { return awaits_crash_point || disk_delay.ns() != 0; }
};

/// One node of a world: its disk, and the process that runs its engines and its program.
class Machine {
public:
    enum class State : std::uint8_t {
        running,
        paused,
        down,
        exited,  ///< down, since its program has stopped the engine
    };
    class Observer {
    public:
        virtual void on_starting(Machine& machine) = 0;
        virtual void on_ending(Machine& machine) = 0;
        /// Whether on_crash_point() would end the process now.
        [[nodiscard]] virtual bool is_crash_due(const Machine& machine, std::string_view point) const = 0;
        /// Says whether the process crashes there.
        virtual std::optional<Crash> on_crash_point(Machine& machine, std::string_view point) = 0;

    protected:
        ~Observer() = default;
    };
    using Points = std::set<std::string, std::less<>>;

    Machine(Scheduler& scheduler, Links& links, Etcd& etcd, Observer& observer, std::string name, NodeId id);
    ~Machine();
    Machine(const Machine&) = delete;
    Machine& operator=(const Machine&) = delete;

    [[nodiscard]] const std::string& name() const { return engines_.front().name(); }
    [[nodiscard]] State state() const { return state_; }
    [[nodiscard]] bool is_up() const { return state_ <= State::paused; }
    /// Whether its program is in the middle of a call, and so can neither start nor end.
    [[nodiscard]] bool is_busy() const { return activity_ != Activity::none; }
    [[nodiscard]] const Impairments& impairments() const { return impairments_; }
    /// nullptr unless the code of a crashed process is running.
    [[nodiscard]] CrashedProcess* crashed() const { return crashed_.get(); }
    [[nodiscard]] std::uint64_t crashes() const { return crashes_; }
    /// The crash points that its programs have passed.
    [[nodiscard]] const Points& points() const { return points_; }
    /// The one that has the node's name.
    [[nodiscard]] EngineSlot& first_engine() { return engines_.front(); }
    [[nodiscard]] EngineSlot* find_engine(const std::string& name);
    [[nodiscard]] std::string report();

    // — what a test does to it; each does nothing if the state is so already —

    void set_program(const bowline_program& program) { program_ = program; }
    void start();
    void stop();
    void crash(Crash how);
    void impair(const Impairments& impairments);
    /// The test may have given the program work.
    void step_soon() { round_.due = earlier(round_.due, scheduler_.now() + wake_up_time(scheduler_)); }

    // — for the Scheduler —

    /// Has wake() called when the next step is due.
    void plan();
    void wake();

    // — for its engines and its program —

    Result<engine::SimulatedMachine*> place_engine(const std::string& name);
    [[nodiscard]] std::shared_ptr<journal::Disk> disk() const { return disk_; }
    [[nodiscard]] Store& store() { return store_; }
    [[nodiscard]] Tasks& tasks() { return tasks_; }
    void log(const std::string& line) { log_.add(scheduler_.now(), line); }
    /// Whether the caller is its program, and not the test or one of an engine's threads.
    [[nodiscard]] bool is_in_program() const { return activity_ == Activity::computing; }
    void crash_point(std::string_view point);
    /// The same outside the engine's calls, where its threads may get further before the crash.
    void programs_crash_point(std::string_view point);
    /// The program spends this time in its own code.
    void stand_still(Duration time);
    /// See SimulatedMachine.
    WaitResult wait(EngineSlot& engine, Duration timeout);
    bool sleep(Duration time);
    void after_poll(EngineSlot& engine, bool had_items);

private:
    enum class Activity : std::uint8_t { none, computing, waiting };
    /// What the program has done in its latest call, and when its next step comes.
    struct Round {
        Time began = {};
        Time due = Time::never();
        bool has_timed_out = false;  ///< the world has waited before this step, and found no work
        std::optional<Time> waits_until = {};
        bool had_items = false;
        std::int64_t idle_polls = 0;
        Duration stood_still = {};  ///< through no fault of its own
    };

    [[nodiscard]] bool has_engine() const;
    [[nodiscard]] Time next_step() const;
    void call(void (*callback)(void*), bool is_step = false);
    void step_program();
    void request_stop();
    /// The two halves of a crash. The rest of a step may come between them.
    void begin_crash(Crash how, const std::string& where);
    void finish_crash();
    void drop_crashed();
    void end_program(State state);
    void shut_down(Crash how);
    /// Runs the rest of the world. Returns the last answer of `is_done`.
    bool block(Time until, const std::function<bool()>& is_done);

    Scheduler& scheduler_;
    Links& links_;
    Etcd& etcd_;
    Observer& observer_;
    const std::uint32_t number_;  ///< in the Scheduler
    const std::shared_ptr<sim::SimDisk> disk_;
    Store store_;
    Impairments impairments_;
    Notes log_{10};
    bowline_program program_{};
    State state_ = State::down;
    Activity activity_ = Activity::none;
    std::list<EngineSlot> engines_;
    Tasks tasks_{scheduler_};
    Round round_;
    Points points_;
    std::uint64_t crashes_ = 0;
    std::unique_ptr<CrashedProcess> crashed_;
};

}  // namespace bowline::simulated
