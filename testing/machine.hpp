#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "bowline/testing.h"
#include "sim/journal/sim_disk.hpp"
#include "testing/device.hpp"
#include "testing/etcd.hpp"
#include "testing/links.hpp"
#include "testing/tasks.hpp"

namespace bowline::simulated {

/// One node of a world: its disk, and the process that runs its engine and its program.
class Machine final : public engine::SimulatedMachine, private sim::FrameSink {
public:
    enum class State : std::uint8_t {
        running,
        paused,
        down,
        exited,  ///< down, since its program has stopped the engine
    };

    Machine(Scheduler& scheduler, Links& links, Etcd& etcd, std::string name, NodeId id);
    virtual ~Machine() = default;

    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] NodeId id() const { return id_; }
    [[nodiscard]] State state() const { return state_; }
    [[nodiscard]] bool is_up() const { return state_ <= State::paused; }
    /// Whether its program is in the middle of a call, and so can neither start nor end.
    [[nodiscard]] bool is_busy() const { return is_busy_; }
    [[nodiscard]] Duration clock_skew() const { return clock_skew_; }
    [[nodiscard]] std::string report();

    // — what a test does to it; each does nothing if the state is so already —

    void set_program(const bowline_program& program) { program_ = program; }
    void start();
    void stop();
    void crash(sim::SimDisk::Crash how);
    void set_paused(bool is_paused);
    void set_disk_full(bool is_full);
    void set_clock_skew(Duration skew);
    /// The test may have given the program work.
    void step_soon() { round_.due = earlier(round_.due, scheduler_.now() + wake_up_time(scheduler_)); }

    // — for the Scheduler —

    /// Has wake() called when the next step is due.
    void plan();
    void wake();

    // — for the engine —

    Result<Config> adapt(const Config& config) override;
    Result<SimulatedMachine::Device> open_device(const Config& config, std::uint32_t pool_packets) override;
    journal::Disk& disk() override { return disk_; }
    std::unique_ptr<engine::RecordStore> open_record_store(const Config& config) override;
    std::unique_ptr<engine::MemberStore> open_member_store(const Config& config, control::MemberEntry self,
                                                           std::function<void()> has_entries) override;
    void add(engine::Task& task) override { tasks_.add(task); }
    void remove(engine::Task& task) override { tasks_.remove(task); }
    [[nodiscard]] bool has_engine() const override { return engine_.has_value(); }
    void on_started(Controls controls) override { engine_ = std::move(controls); }
    void on_stopped() override;
    void clear_timer() override { timer_ = Time::never(); }
    void set_timer(Duration after) override { timer_ = earlier(timer_, scheduler_.now() + after); }
    WaitResult wait(std::chrono::nanoseconds timeout) override;
    bool sleep(Duration time) override;
    void after_poll(bool had_items) override;

private:
    /// What the program has done in its latest call, and when its next step comes.
    struct Round {
        Time began = {};
        Time due = Time::never();
        bool may_skip_wait = false;  ///< the world has waited before this step
        bool has_timed_out = false;  ///< and found no work
        std::optional<Time> waits_until = {};
        bool heeds_work = false;  ///< it has polled, so new work brings its next step forward
        bool had_items = false;
        std::int64_t idle_polls = 0;
    };

    void on_frame(std::span<const std::byte> frame) override;
    void call(void (*callback)(void*), bool is_step = false);
    void step_program();
    void end_program(State state);
    void kill_engine();
    void disconnect();
    [[nodiscard]] bool has_work() const;
    [[nodiscard]] bool reaches_etcd() const;
    /// Runs the rest of the world. Returns the last answer of `is_done`.
    bool block(Time until, const std::function<bool()>& is_done);

    Scheduler& scheduler_;
    Links& links_;
    Etcd& etcd_;
    const std::string name_;
    const NodeId id_;
    const std::uint32_t number_;  ///< in the Scheduler
    sim::SimDisk disk_;
    bool is_disk_full_ = false;
    Duration clock_skew_;
    Notes log_{10};
    bowline_program program_{};
    State state_ = State::down;
    bool is_busy_ = false;
    std::optional<Controls> engine_;
    simulated::Device* device_ = nullptr;
    Tasks tasks_{scheduler_};
    Round round_;
    Time timer_ = Time::never();    ///< the engine's
    Time planned_ = Time::never();  ///< of the next wake()
};

}  // namespace bowline::simulated
