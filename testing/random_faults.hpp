#pragma once

#include <cstdint>
#include <list>
#include <set>
#include <string>

#include "testing/faults.hpp"

namespace bowline::simulated {

/// Chooses faults from the seed, and ends each after a while. It has its own random numbers, so that a seed gives much
/// the same faults after a change to the program.
class RandomFaults {
public:
    struct Plan {
        std::uint32_t kinds = BOWLINE_FAULT_ALL;
        Duration every = Duration::ms(500);
        Duration longest = Duration::s(2);
        std::set<std::string> keep_running = {};
        double staying = 0;
    };

    RandomFaults(Scheduler& scheduler, Faults& faults, std::list<Machine>& machines)
        : scheduler_(scheduler), faults_(faults), machines_(machines), random_(scheduler.entropy()) {}

    /// Replaces the previous plan, whose faults still end.
    void start(Plan plan);
    /// Begins no more faults.
    void stop() { ++plans_; }

private:
    void plan_next();
    void begin_fault();
    [[nodiscard]] bool can_have(const Machine& machine, const Fault& fault) const;
    [[nodiscard]] Fault draw(std::uint32_t kind, const Machine& machine, protocol::Random& random) const;
    [[nodiscard]] Names draw_others(const Machine& machine, protocol::Random& random) const;

    Scheduler& scheduler_;
    Faults& faults_;
    std::list<Machine>& machines_;
    protocol::Random random_;
    Plan plan_;
    std::uint64_t plans_ = 0;  ///< what was planned under another count is void
};

}  // namespace bowline::simulated
