#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "bowline/config.hpp"
#include "bowline/engine.hpp"
#include "bowline/result.hpp"
#include "dataplane/connection_snapshot.hpp"
#include "dataplane/transport.hpp"
#include "dataplane/worker/config.hpp"
#include "engine/api/batch.hpp"
#include "engine/lifecycle/sizing.hpp"
#include "engine/members/host_group.hpp"
#include "engine/observe/records.hpp"
#include "engine/threads/alarm.hpp"
#include "engine/threads/channels.hpp"
#include "engine/threads/clock.hpp"
#include "engine/threads/control_thread.hpp"
#include "engine/threads/poller.hpp"

namespace bowline::dataplane::topics {
class TopicScheduler;
}

namespace bowline::engine {

class DedicatedWorkers;
class DryRun;

/// What workers are made of. All of it outlives them.
struct WorkerSetup {
    const Config& config;
    const Sizing& sizing;
    dataplane::WorkerConfig node;  ///< as if there were one worker
    dataplane::Transport& transport;
    HostGroup* host;  ///< nullptr: none
    Channels& channels;
    ControlThread& control;
    const Records::Recorders& recorders;
    const Clock& clock;
    detail::PeerStates peers;  ///< each is given its poller
    detail::Batch& owners_batch;
    Alarm& owners_alarm;
};

/// An engine's workers, whatever their mode and their ports.
///
/// Thread: the owner, unless noted. A dedicated worker answers between two turns.
class Workers {
public:
    Workers() = default;
    virtual ~Workers() = default;
    Workers(const Workers&) = delete;
    Workers& operator=(const Workers&) = delete;

    [[nodiscard]] virtual Poller& owners_poller() = 0;
    /// nullptr in inline mode.
    [[nodiscard]] virtual DedicatedWorkers* dedicated() = 0;
    /// nullptr unless the polls make dry runs.
    [[nodiscard]] virtual DryRun* dry_run() { return nullptr; }

    /// Throws as os::start_thread() does.
    virtual void start() = 0;
    /// Serves the control thread while the application cannot poll yet. Nothing is read, so it misses no event.
    virtual void turn_unread() = 0;
    /// Call often while a call of the library blocks the owner, also in a handler. An inline worker then sends
    /// heartbeats at this interval. It receives nothing.
    virtual void keep_alive(protocol::Duration interval) = 0;
    /// Sends heartbeats at once, and has the other replicas wait for this node. A handler may be running.
    virtual void say_busy() = 0;
    /// Joins the threads, and leaves the rest intact.
    virtual void end() = 0;
    /// One for each worker, in order. They outlive the workers.
    using Schedulers = std::span<const std::unique_ptr<dataplane::topics::TopicScheduler>>;
    virtual void attach_topics(Schedulers schedulers) = 0;
    /// Has that worker's thread call `work`, and waits for it.
    virtual void between_turns(std::size_t worker, const std::function<void()>& work) = 0;

    /// The peer's thread: see Worker::withdraw().
    virtual bool withdraw(dataplane::PeerIndex peer, std::uint64_t number) = 0;
    /// See SlotReuse. The first two are for use between polls.
    [[nodiscard]] virtual bool drain_slot(dataplane::PeerIndex slot) = 0;
    [[nodiscard]] virtual bool vacate_slot(dataplane::PeerIndex slot, dataplane::SavedStreams& saved) = 0;
    virtual void restore_slot(dataplane::PeerIndex slot) = 0;
    /// Also on the control thread: the current statistics.
    virtual void copy_figures(dataplane::WorkerSnapshot& out) = 0;
    /// Any thread: those of the ports and queues.
    virtual void add_counters(std::vector<Counter>& counters) const = 0;

    // — the steps of a stop; see Worker —

    [[nodiscard]] virtual bool drained(bool and_handled) = 0;
    virtual void stop_admitting() = 0;
    /// For the owner's own peers. Those of a peer group are read on, also after the stop.
    virtual void stop_reading() = 0;
    virtual void report_all(protocol::Time now) = 0;
    /// Packets wait for room in a neighbour's ring.
    [[nodiscard]] virtual bool has_backlog() = 0;
};

/// Adds the counters of `ports`, summed.
void add_port_counters(std::span<const dataplane::PortCounters* const> ports, std::vector<Counter>& counters);

/// The error for buffers of `message_max` that could not be reserved.
Error no_address_space(const Config& config);

}  // namespace bowline::engine
