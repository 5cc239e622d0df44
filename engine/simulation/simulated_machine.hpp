#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "bowline/config.hpp"
#include "bowline/engine.hpp"
#include "bowline/result.hpp"
#include "control/member_entry.hpp"
#include "dataplane/packet_loop.hpp"
#include "dataplane/pool/packet_pool.hpp"
#include "dataplane/transport.hpp"
#include "engine/members/member_store.hpp"
#include "engine/replicas/record_store.hpp"
#include "engine/threads/alarm.hpp"
#include "engine/threads/task.hpp"
#include "journal/posix_disk.hpp"
#include "os/simulation.hpp"
#include "protocol/time.hpp"

// All that the engine knows of testing/, which is a library of its own. The two must have the same version.

namespace bowline::engine {

/// What a simulated engine uses in place of threads, a device, a disk and etcd. It outlives the engine's stop.
class SimulatedMachine {
public:
    /// What the machine can do with its engine, until on_stopped().
    struct Controls {
        const Alarm* alarm = nullptr;  ///< the owner's: a poll has work unless it is armed
        std::function<void()> request_stop;
        std::function<void()> kill;  ///< ends the engine without the stages of a stop
        std::function<std::string()> describe;
        std::function<bool()> is_stop_requested;
        std::function<bool()> is_stopping;
        std::function<std::string(const std::string&)> answer;  ///< as on the control socket
        std::function<void()> turn_worker;                      ///< as a dedicated worker would between two steps
        std::function<void()> transmit;                         ///< the part of that which is possible inside a step
        std::function<void()> watch_sends;  ///< from now on, sends to peers are crash points, and claims are noted
    };
    struct Device {
        std::unique_ptr<dataplane::Transport> transport;
        dataplane::PacketPool* pool = nullptr;  ///< these two last as long as the transport
        dataplane::SoftwareQueue* queue = nullptr;
    };

    /// What a new engine of that name uses. All engines of a program share the machine's disk and clock.
    virtual Result<SimulatedMachine*> place_engine(const std::string& name) = 0;
    /// Turns a valid configuration into the one that runs on this machine.
    virtual Result<Config> adapt(const Config& config) = 0;
    virtual Result<Device> open_device(const Config& config, std::uint32_t pool_packets) = 0;
    /// Whether the program has left `congestion` at `auto`, which adapt() has resolved for the real device.
    [[nodiscard]] virtual bool has_automatic_congestion() const = 0;
    /// With `views = "host"`, whose folder etcd stands in for. A node that the program names is a peer from then on.
    [[nodiscard]] virtual bool is_in_host_group() const = 0;
    virtual Result<void> expect_peer(const std::string& name) = 0;
    virtual std::shared_ptr<journal::Disk> disk() = 0;
    virtual std::unique_ptr<RecordStore> open_record_store(const Config& config) = 0;
    virtual std::unique_ptr<MemberStore> open_member_store(const Config& config, control::MemberEntry self,
                                                           std::function<void()> has_entries) = 0;
    virtual void add(Task& task) = 0;
    virtual void remove(Task& task) = 0;

    virtual void on_started(Controls controls) = 0;
    virtual void on_stopped() = 0;
    /// The process may crash here. The call returns all the same, and changes nothing in the engine.
    virtual void crash_point(const char* name) = 0;

    virtual void clear_timer() = 0;
    /// A poll has work after this time at the latest.
    virtual void set_timer(protocol::Duration after) = 0;
    // The rest of the simulation may run within these four.
    virtual WaitResult wait(std::chrono::nanoseconds timeout) = 0;
    /// False if the caller should give up.
    virtual bool sleep(protocol::Duration time) = 0;
    /// For an operator's request, which has a thread of its own, so the program goes on too.
    virtual void sleep_beside_program(protocol::Duration time) = 0;
    virtual void after_poll(bool had_items) = 0;

    /// By peer slot, the message number of the latest claim, which may be open until that number is accepted.
    std::map<std::size_t, std::uint64_t> claimed;

protected:
    ~SimulatedMachine() = default;
};

/// The machines of one thread.
class Simulation : public os::Simulation {
public:
    /// The one whose code is running, or nullptr if it is the test's.
    [[nodiscard]] virtual SimulatedMachine* current_machine() = 0;

protected:
    ~Simulation() = default;
};

/// nullptr unless the caller is a simulated program.
inline SimulatedMachine* callers_machine() {
    auto* const simulation =
        static_cast<Simulation*>(os::Simulation::of_this_thread());  // NOLINT(*-static-cast-downcast): all are
    return simulation != nullptr ? simulation->current_machine() : nullptr;
}

/// Does nothing for a real engine, whose `machine` is nullptr.
inline void crash_point(SimulatedMachine* machine, const char* name) {
    if (machine != nullptr) [[unlikely]] {
        machine->crash_point(name);
    }
}

/// The disk of a simulated program's machine, and otherwise the real one.
inline std::shared_ptr<journal::Disk> callers_disk() {
    SimulatedMachine* const machine = callers_machine();
    return machine != nullptr ? machine->disk() : std::make_shared<journal::PosixDisk>();
}

}  // namespace bowline::engine

// Exported for libbowline-testing alone, and no part of the API.
extern "C" {
/// Gives the calling thread a simulation, or none. Returns a bowline_status.
int bowline_private_simulate(const char* version, bowline::engine::Simulation* simulation);
/// Sets bowline_last_error().
void bowline_private_set_error(const char* text);
}
