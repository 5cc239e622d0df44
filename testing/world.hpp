#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <string_view>

#include "sim/abort_note.hpp"
#include "testing/random_faults.hpp"

namespace bowline::simulated {

/// What is behind a bowline_world: the parts, and the calls that concern more than one node. testing.hpp describes
/// them.
class World {
public:
    explicit World(std::uint64_t seed) : scheduler(seed), seed_(seed) {}

    Result<void> start(const std::string& name, const bowline_program& program);
    void remove(Machine& machine);
    Result<Machine*> find(const std::string& name);
    /// Also ends if the world fails.
    Result<bool> run_until(const std::function<bool()>& condition, Duration timeout);
    Result<void> set_link(const std::string& from, const std::string& to, double loss, Duration delay, Duration jitter);
    Result<FaultId> begin_fault(const Fault& fault);
    Result<void> end_fault(FaultId id);
    /// Begins this fault if it `is_wanted`, and ends the node's others of that kind.
    Result<void> replace_fault(const Fault& fault, bool is_wanted);
    [[nodiscard]] const Faults& faults() const { return faults_; }
    Result<void> start_random_faults(RandomFaults::Plan plan);
    void stop_random_faults() { random_faults_.stop(); }
    void heal();
    Result<std::string> ctl(const std::string& name, const std::string& request);

    // — for programs too —

    /// nullptr unless the caller is one.
    [[nodiscard]] CrashedProcess* crashed_caller() const;
    void crash_point(std::string_view point) const;
    /// False if the disk is full.
    bool write(Machine& machine, const std::string& key, std::string value) const;
    void sync(Machine& machine) const;
    [[nodiscard]] std::string read(Machine& machine, const std::string& key) const;

    /// From now on, an abort on this thread prints the seed and the faults.
    void note_aborts();
    /// Call before the destructor, while the thread still has this simulation.
    void end();
    [[nodiscard]] std::string report();

    Scheduler scheduler;
    Links links{scheduler};
    protocol::Random tests_random{scheduler.entropy()};

private:
    /// Allocates nothing.
    void print_open_faults(const std::function<void(std::string_view)>& print) const;

    const std::uint64_t seed_;
    Etcd etcd_{scheduler};
    Faults faults_{scheduler, links, etcd_};
    std::list<Machine> machines_;
    RandomFaults random_faults_{scheduler, faults_, machines_};
    sim::AbortNotes abort_notes_;
    std::optional<sim::AbortNote> abort_note_;
};

}  // namespace bowline::simulated
