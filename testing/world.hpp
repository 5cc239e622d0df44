#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <string>

#include "testing/random_faults.hpp"

namespace bowline::simulated {

/// What is behind a bowline_world: the parts, and the calls that concern more than one node. testing.hpp describes
/// them.
class World {
public:
    explicit World(std::uint64_t seed) : scheduler(seed), seed_(seed) {}

    Result<void> start(const std::string& name, const bowline_program& program);
    Result<Machine*> find(const std::string& name);
    /// Also ends if the world fails.
    Result<bool> run_until(const std::function<bool()>& condition, Duration timeout);
    Result<void> set_link(const std::string& from, const std::string& to, double loss, Duration delay, Duration jitter);
    Result<void> partition(const std::string& one, const std::string& other);
    Result<void> start_random_faults(RandomFaults::Plan plan);
    void heal();
    /// Call before the destructor, while the thread still has this simulation.
    void end();
    [[nodiscard]] std::string report();

    Scheduler scheduler;
    Links links{scheduler.network()};
    protocol::Random tests_random{scheduler.entropy()};

private:
    const std::uint64_t seed_;
    Etcd etcd_{scheduler};
    std::list<Machine> machines_;
    RandomFaults faults_{scheduler, links, etcd_, machines_};
};

inline constexpr Duration kYear = Duration::s(std::int64_t{365} * 24 * 3600);

/// Fails unless `time` is from `least` to a year.
Result<void> check_time(const char* what, Duration time, Duration least = {});

}  // namespace bowline::simulated
