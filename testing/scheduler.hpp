#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "engine/simulation/simulated_machine.hpp"
#include "protocol/random.hpp"
#include "sim/network.hpp"

namespace bowline::simulated {

using protocol::Duration;
using protocol::Time;
using sim::NodeId;

class Machine;

/// The two stations of the network that are no nodes.
inline constexpr NodeId kEtcd = 0;
inline constexpr NodeId kDatagrams = 1;
inline constexpr std::size_t kNodesMax = 100;
/// How long a program may wait within one step.
inline constexpr Duration kLongestCall = Duration::s(120);

/// The latest lines of a report, each with its time.
class Notes {
public:
    explicit Notes(std::size_t most) : most_(most) {}

    void add(Time now, const std::string& text);
    [[nodiscard]] std::string text() const;
    [[nodiscard]] const std::deque<std::string>& lines() const { return lines_; }

private:
    std::size_t most_;
    std::size_t dropped_ = 0;
    std::deque<std::string> lines_;
};

/// Such as `1.250000 s`.
[[nodiscard]] std::string time_text(Time time);

/// A world's time and randomness, and the loop that runs its events in order. A program that has to wait enters that
/// loop again, so that everything but itself goes on.
class Scheduler final : public engine::Simulation {
public:
    explicit Scheduler(std::uint64_t seed);
    virtual ~Scheduler() = default;

    [[nodiscard]] Time now() const { return clock_.now(); }
    /// The same, unless the caller is a CrashedProcess.
    [[nodiscard]] Time callers_time() const;
    [[nodiscard]] sim::Network& network() { return network_; }
    [[nodiscard]] Duration random_time(Duration least, Duration most);

    /// Returns its number for wake_at() and remove().
    std::uint32_t add(Machine& machine);
    void remove(std::uint32_t machine);
    /// Replaces the time of that machine's next wake(). That happens too often for the clock's queue.
    void wake_at(Time time, std::uint32_t machine) { wake_times_[machine] = time; }
    void call_at(Time time, std::function<void()> action);
    /// Call when any machine may have been given work.
    void plan_all();
    /// Runs until `end`, or until `is_done`, which is asked after each event. Returns its last answer.
    bool run(Time end, const std::function<bool()>& is_done);

    [[nodiscard]] std::int64_t steady_time_ns() const override;
    [[nodiscard]] std::int64_t unix_time_ns() const override;
    [[nodiscard]] std::uint64_t entropy() override { return random_.next(); }
    [[nodiscard]] engine::SimulatedMachine* current_machine() override;

    /// Adds a start, a fault or its end to the report.
    void note(const std::string& text) { notes_.add(now(), text); }
    [[nodiscard]] const Notes& notes() const { return notes_; }
    /// No program takes another step. The first reason counts.
    void fail(const std::string& why);
    /// Also prints the reason, for a program that may never return to the test.
    void fail_aloud(const std::string& why);
    [[nodiscard]] const std::string& failure() const { return failure_; }

    Machine* current = nullptr;        ///< whose code is running
    const Machine* waiting = nullptr;  ///< whose program has entered run() last
    std::uint64_t program_calls = 0;   ///< grows whenever a program may have changed

private:
    sim::Clock clock_;
    protocol::Random random_;
    sim::Network network_;
    std::vector<Machine*> machines_;  ///< nullptr: that number is free
    std::vector<Time> wake_times_;    ///< of each
    std::map<std::uint32_t, std::function<void()>> actions_;
    std::uint32_t last_action_ = 0;
    Notes notes_{200};
    std::string failure_;
};

}  // namespace bowline::simulated
