#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bowline/engine.hpp"
#include "bowline/peer_group.hpp"
#include "control/controller.hpp"
#include "dataplane/connection_snapshot.hpp"
#include "dataplane/dpdk/device.hpp"
#include "dataplane/dpdk/dpdk_port.hpp"
#include "dataplane/dpdk/eal/eal.hpp"
#include "dataplane/dpdk/eal/fork_guard.hpp"
#include "dataplane/dpdk/eal/telemetry.hpp"
#include "dataplane/spread.hpp"
#include "dataplane/steering_port.hpp"
#include "dataplane/worker/worker.hpp"
#include "engine/api/batch.hpp"
#include "engine/api/batch_pace.hpp"
#include "engine/api/peer_group.hpp"
#include "engine/api/sender.hpp"
#include "engine/lifecycle/engine_slot.hpp"
#include "engine/lifecycle/sizing.hpp"
#include "engine/members/discovery.hpp"
#include "engine/members/roster.hpp"
#include "engine/observe/admin.hpp"
#include "engine/observe/crash_dump.hpp"
#include "engine/observe/progress_watchdog.hpp"
#include "engine/observe/records.hpp"
#include "engine/observe/report.hpp"
#include "engine/operate/services.hpp"
#include "engine/security/secrets.hpp"
#include "engine/threads/clock.hpp"
#include "engine/threads/control_thread.hpp"
#include "engine/threads/dedicated_worker.hpp"
#include "engine/threads/remote_poller.hpp"
#include "engine/waiting/waiter.hpp"

namespace spdlog {
class logger;
}

namespace bowline::detail {

using EngineWorker = dataplane::Worker<engine::EnginePort>;

/// The parts of an Engine, in construction order; destroyed in reverse.
///
/// Thread: owner, unless noted otherwise.
struct EngineState : std::enable_shared_from_this<EngineState> {
    explicit EngineState(const Config& c);
    ~EngineState();
    EngineState(const EngineState&) = delete;
    EngineState& operator=(const EngineState&) = delete;

    /// Any thread: the name of a peer, or of this node for the last index. The reference stays valid.
    [[nodiscard]] const std::string& name_of(dataplane::PeerIndex index) const {
        return index < roster.capacity() ? roster.name(index) : config.name;
    }
    [[nodiscard]] bool on_owner_thread() const { return owner == thread_token(); }

    static constexpr std::size_t kBatchMost = 1024;  ///< maximum messages and events per poll

    Config config;          ///< active configuration; after start, `peers` and the log keys are owner-only
    engine::Roster roster;  ///< any thread
    std::optional<engine::Secrets> secrets;  ///< with security on; owner-only, like the keys about it in `config`
    std::shared_ptr<spdlog::logger> logger;
    engine::Sizing sizing;
    engine::Clock clock;
    const void* owner = thread_token();
    const bool expires = config.expire_after_ns > 0;
    /// The owner while its polls need nothing but the worker: no waiting, Sender, expiry or stop. Otherwise nullptr. So
    /// a poll's thread check also tests for those.
    std::atomic<const void*> plain_poller{expires ? nullptr : owner};
    const std::shared_ptr<engine::Alarm> alarm = std::make_shared<engine::Alarm>();  ///< the owner's; any thread
    engine::EngineSlot slot;
    std::optional<dataplane::dpdk::ForkGuard> fork_guard;
    std::unique_ptr<dataplane::dpdk::Device> device;
    std::unique_ptr<engine::HostGroup> host;  ///< if the engine has joined one
    /// Inline mode: the worker's port. Otherwise used only for packet references, from any thread.
    std::unique_ptr<engine::EnginePort> port;
    dataplane::Spread spread;  ///< assigns peers to workers
    engine::ControlThread::Links links;
    std::vector<dataplane::PeerActivity> activity;
    engine::Records::Recorders recorders;  ///< each written by one worker; any thread reads
    std::unique_ptr<engine::Records> records;
    std::unique_ptr<engine::CrashDump> crash_dump;
    std::unique_ptr<engine::ProgressWatchdog> watchdog;            ///< owner: the control thread
    std::unique_ptr<dataplane::dpdk::WorkerThread> worker_thread;  ///< inline mode only, like the next member
    std::unique_ptr<EngineWorker> worker;
    std::unique_ptr<dataplane::HandOver> ways;  ///< dedicated mode only, like the next member
    std::vector<std::unique_ptr<engine::DedicatedWorker>> workers;
    std::unique_ptr<control::Controller> controller;     ///< owner: the control thread
    std::unique_ptr<dataplane::WorkerSnapshot> figures;  ///< owner: control thread and workers in turn
    std::unique_ptr<engine::ControlThread> control;      ///< outlives its join: others may refer to it
    std::unique_ptr<engine::Admin> admin;                ///< any thread
    std::unique_ptr<engine::Discovery> discovery;        ///< with `views = "etcd"`
    std::unique_ptr<dataplane::dpdk::Telemetry> telemetry;
    /// One block: allocated singly, each would lose up to twice its size to alignment.
    std::unique_ptr<PeerState[]> peer_storage;
    std::vector<PeerState*> peers;  ///< by `roster` number, then this node
    std::string description;

    // the current poll() turn
    protocol::Time now;
    protocol::Time turn_began;  ///< inline mode; unlike `now`, sends do not move it
    Batch batch;                ///< inline mode
    BatchPace pace;
    std::atomic<std::size_t> held{0};  ///< messages held by all threads
    bool idle_turn = false;

    std::unique_ptr<Conversation> conversation;  ///< dedicated mode: the owner's conversation

    std::unique_ptr<engine::Services> services;
    std::unique_ptr<Waiter> waiter;  ///< the owner's, once it has waited
    Senders senders;
    /// The one test that a send makes: the engine is stopping, messages expire, or `sends_wake`.
    std::atomic<bool> sends_detour{expires};
    bool sends_wake = false;  ///< the inline owner's descriptor must become readable
    /// Inline mode: the worker's peers, by index. Spares each send two loads that wait for each other.
    dataplane::Peer* inline_peers = nullptr;

    // stopping
    enum class Stop : std::uint8_t { running, draining, handing_out, saying_farewell, reporting, done };
    std::atomic<Stop> stop{Stop::running};
    protocol::Time stop_deadline;
    bool stops_in_doubt = false;    ///< the program may have had any part of a batch that it has not confirmed
    bool stops_unread = false;      ///< the stop has no handler, so polls read nothing
    bool has_lingered = false;      ///< in vain
    bool stop_is_deferred = false;  ///< a handler has begun the stop, and nobody has taken it up yet
    std::shared_ptr<EngineState>
        orphan;                          ///< this, from the destruction of the Engine in a handler until it has stopped
    std::atomic<bool> has_ended{false};  ///< all engine threads have exited
    std::atomic<std::size_t> open_groups{0};
    std::atomic<bool> heeds_stop{false};  ///< the program checks Engine::stop_requested()
    std::atomic<bool> stop_asked{false};

    /// Any thread: counts one more held message. Returns false at the limit.
    [[nodiscard]] bool take_hold();
    void give_up_hold();
    [[nodiscard]] bool is_dedicated() const { return conversation != nullptr; }
    /// The application's end of every peer's rings (dedicated mode).
    [[nodiscard]] std::vector<dataplane::RemoteApplication::Line> lines() const;
    void give(std::span<const dataplane::PeerIndex> members, Conversation& to, const void* thread);
    /// The peer's thread: how sending stands, with the watermarks that the application may see.
    [[nodiscard]] dataplane::SendProgress progress_of(const PeerState& peer) const;
    /// Copies the current statistics of all workers.
    void copy_figures(dataplane::WorkerSnapshot& out) const;
    /// Runs `question(worker)` between the turns of the peer's worker, and waits for it.
    template <typename Question>
    void ask_worker_of(dataplane::PeerIndex peer, Question&& question) {
        is_dedicated() ? static_cast<void>(workers[spread.owner(peer)]->ask(question)) : question(*worker);
    }
    /// The peer's thread: with `expire_after`, call before offering a message.
    void stamp(const PeerState& peer, protocol::Time time) {
        is_dedicated() ? workers[spread.owner(peer.index)]->worker().stamp(peer.index, time, peer.accepted + 1)
                       : worker->stamp(peer.index, time, peer.accepted + 1);
    }
    void set_sends_wake(bool on) {
        sends_wake = on;
        sends_detour.store(on || expires || stop != Stop::running, std::memory_order_relaxed);
    }

    // turn.cpp
    [[nodiscard]] Batch& owners_batch() { return is_dedicated() ? conversation->batch : batch; }
    /// A poll whose items count as handled only at confirm(), or at the next poll. nullptr as for begin_turn().
    const Batch* collect(std::size_t limit);
    void confirm();
    /// Has what was collected and not confirmed read again.
    void put_back_collected();
    void pace_after_batch();

    /// Fails on another thread than the owner, and once the engine is stopping.
    [[nodiscard]] Result<void> check_running() const;
    /// Creates `waiter` if there is none.
    Result<void> make_waiter();
    /// While workers run, other threads may touch only what they share.
    [[nodiscard]] dataplane::Peer& workers_peer(dataplane::PeerIndex peer) const {
        return workers.empty() ? worker->peer(peer) : workers[spread.owner(peer)]->worker().peer(peer);
    }
    /// Control thread, inline mode: a report without the worker's help.
    [[nodiscard]] engine::Report peek_report() const;
    /// Queues a request for the control thread; see ControlInbox.
    Result<void> post(engine::ControlRequest request);
    [[nodiscard]] engine::Report make_report(const dataplane::WorkerSnapshot* figures) const;
    /// The named counters of the whole engine, with worker statistics taken from `figures`.
    [[nodiscard]] std::vector<Counter> counters_with(const dataplane::WorkerSnapshot& figures) const;
    void tear_down();

private:
    [[nodiscard]] std::uint64_t port_counter(std::uint64_t dataplane::PortCounters::*counter) const;
};

/// Gives the C API access to the state behind the C++ handles.
struct Access {
    static Engine handle(std::shared_ptr<EngineState> state) { return Engine(std::move(state)); }
    static Peer handle(PeerState& state) { return Peer(&state); }
    static const PeerState& state(const Peer& peer) { return *peer.state_; }
    static const EngineState& state(const Engine& engine) { return *engine.state_; }
    static const Group& state(const PeerGroup& group) { return *group.group_; }
    /// nullptr for a handle that was moved from.
    static EngineState* pointer(const Engine& engine) { return engine.state_.get(); }
    static Group* pointer(const PeerGroup& group) { return group.group_.get(); }
    static PeerState* pointer(const Peer& peer) { return peer.state_; }
};

/// Peer::send() for a message that a Sender has accepted, which a stopping engine still takes.
SendResult offer_message(PeerState& peer, std::span<const std::byte> bytes);

// stop.cpp
/// Stops without a handler, or goes on with a stop so. Inside a handler that waits for the end of the poll. The state
/// may be gone afterwards.
void stop_unread(EngineState* engine, std::chrono::nanoseconds linger = std::chrono::seconds(1));
/// Before a stop that is called with this stack frame: ends a poll that a throw has left open (ReleasedPoll).
void notice_throw(EngineState* engine, const void* frame);
/// Once the workers have ended: passes the reports that nobody has read to the Senders and the log.
void drain_reports(EngineState& engine);

/// For a call on an Engine or PeerGroup that was moved from.
inline Error moved_from_error() {
    return {Error::Kind::misuse, "this handle was moved from: use the one it was moved to"};
}

/// Converts a validated peer configuration for the control thread.

std::vector<Counter> counters_of(const dataplane::WorkerSnapshot& figures);

}  // namespace bowline::detail
