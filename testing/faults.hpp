#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "testing/fault.hpp"
#include "testing/machine.hpp"

namespace bowline::simulated {

/// The open faults of a world. The state of each link and machine follows from them, so that each can end alone.
class Faults final : public Machine::Observer {
public:
    enum class Origin : std::uint8_t {
        test,     ///< begin_fault() or partition()
        setting,  ///< pause(), set_disk_full() or set_clock_skew()
        staying,  ///< a random fault that stays
        timed,    ///< any other random fault
    };
    struct Open {
        Fault fault;
        Machine* machine = nullptr;  ///< nullptr for a fault of the network
        std::string text;
        Time began;
        Origin origin = Origin::test;
        bool keeps_down = false;    ///< the process has ended by it, and starts again at its end
        std::uint64_t skipped = 0;  ///< crash points

        /// Whether it outlasts the end of a timed fault of its kind.
        [[nodiscard]] bool stays() const { return origin == Origin::test || origin == Origin::staying; }
        [[nodiscard]] bool awaits(const Machine& on, std::string_view point) const {
            return machine == &on && fault.is(kInStepFaults) && (fault.point.empty() || fault.point == point);
        }
    };

    Faults(Scheduler& scheduler, Links& links, Etcd& etcd) : scheduler_(scheduler), links_(links), etcd_(etcd) {}
    virtual ~Faults() = default;

    /// `fault` is valid. `machine` is its node, unless it is a fault of the network.
    FaultId begin(const Fault& fault, Machine* machine, Origin origin);
    /// Begins a timed fault. Users' seeds depend on how these overlap: each begins and ends as the calls set_link(),
    /// resume(), restart() and so on would, and thus overrides those calls and other timed faults.
    void begin_for(Duration length, const Fault& fault, Machine* machine);
    /// Does nothing unless that fault is open.
    void end(FaultId id);
    /// These start no node.
    void end_if(const std::function<bool(const Open&)>& is_chosen);
    void end_on(const Machine& machine, std::uint32_t kinds);
    /// Also resets the links.
    void end_all(std::list<Machine>& machines);
    /// Ends the faults of a node that is about to be removed.
    void forget(const Machine& machine);
    /// Starts a node as a service manager would, once somebody has made room on its disk. If that fault stays, the
    /// room lasts only for the start.
    void start_with_room(Machine& machine);

    [[nodiscard]] const std::map<FaultId, Open>& open() const { return open_; }
    [[nodiscard]] FaultId last_id() const { return last_id_; }

    void on_starting(Machine& machine) override;
    void on_ending(Machine& machine) override { end_on(machine, BOWLINE_FAULT_PAUSE); }
    [[nodiscard]] bool is_crash_due(const Machine& machine, std::string_view point) const override;
    std::optional<Crash> on_crash_point(Machine& machine, std::string_view point) override;

private:
    void expire(FaultId id, std::uint32_t kind);
    Open remove(FaultId id);
    void impair(Machine& machine) const;
    [[nodiscard]] bool is_kept_down(const Machine& machine) const;

    Scheduler& scheduler_;
    Links& links_;
    Etcd& etcd_;
    std::map<FaultId, Open> open_;
    std::map<FaultId, Machine*> timed_;  ///< those whose end is still to come, even if they are overridden
    FaultId last_id_ = 0;
    const Machine* starting_with_room_ = nullptr;
};

}  // namespace bowline::simulated
