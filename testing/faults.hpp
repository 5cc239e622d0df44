#pragma once

#include <cstdint>
#include <functional>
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
    struct Open {
        Fault fault;
        Machine* machine = nullptr;  ///< nullptr for a fault of the network
        std::string text;
        Time began;
        bool is_random = false;
        bool keeps_down = false;    ///< the process has ended by it, and starts again at its end
        std::uint64_t skipped = 0;  ///< crash points
    };

    Faults(Scheduler& scheduler, Links& links, Etcd& etcd) : scheduler_(scheduler), links_(links), etcd_(etcd) {}
    virtual ~Faults() = default;

    /// `fault` is valid. `machine` is its node, unless it is a fault of the network.
    FaultId begin(const Fault& fault, Machine* machine, bool is_random = false);
    /// Does nothing unless that fault is open.
    void end(FaultId id);
    /// These two start no node.
    void end_if(const std::function<bool(const Open&)>& is_chosen);
    void end_on(const Machine& machine, std::uint32_t kinds);
    /// Starts a node as a service manager would, once somebody has made room on its disk.
    void start_with_room(Machine& machine);

    [[nodiscard]] const std::map<FaultId, Open>& open() const { return open_; }
    [[nodiscard]] FaultId last_id() const { return last_id_; }

    void on_starting(Machine& machine) override;
    void on_ending(Machine& machine) override { end_on(machine, BOWLINE_FAULT_PAUSE); }
    std::optional<Crash> on_crash_point(Machine& machine, std::string_view point) override;

private:
    Open remove(FaultId id);
    void impair(Machine& machine) const;
    [[nodiscard]] bool is_kept_down(const Machine& machine) const;

    Scheduler& scheduler_;
    Links& links_;
    Etcd& etcd_;
    std::map<FaultId, Open> open_;
    FaultId last_id_ = 0;
};

}  // namespace bowline::simulated
