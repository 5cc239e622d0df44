#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "testing/machine.hpp"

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
    };

    RandomFaults(Scheduler& scheduler, Links& links, Etcd& etcd, std::list<Machine>& machines)
        : scheduler_(scheduler), links_(links), etcd_(etcd), machines_(machines), random_(scheduler.entropy()) {}

    /// Replaces the previous plan, whose faults still end.
    void start(Plan plan);
    /// Begins and ends no more faults.
    void stop();

private:
    using End = std::function<void()>;

    void plan_next();
    void begin_fault();
    /// Returns what ends it, or nothing if the node cannot have it now.
    End begin(std::uint32_t kind, Machine& machine, protocol::Random random);
    End partition(Machine& machine, protocol::Random random);
    End end_of_rules(const std::string& note);

    Scheduler& scheduler_;
    Links& links_;
    Etcd& etcd_;
    std::list<Machine>& machines_;
    protocol::Random random_;
    Plan plan_;
    std::uint64_t plans_ = 0;   ///< what was planned under another count is void
    std::uint64_t faults_ = 0;  ///< numbers them
    std::set<std::uint64_t> open_;
};

}  // namespace bowline::simulated
