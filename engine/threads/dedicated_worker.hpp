#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <thread>
#include <vector>

#include "dataplane/doorbells.hpp"
#include "dataplane/port.hpp"
#include "dataplane/steering_port.hpp"
#include "engine/threads/alarm.hpp"
#include "engine/threads/clock.hpp"
#include "engine/threads/workers.hpp"

namespace bowline::engine {

/// A worker on its own thread (`mode = dedicated`), with a queue of the transport, its share of the peers, and the
/// doorbells that application threads ring. This is the part that does not depend on the port: see DedicatedLoop.
///
/// Thread: any, unless noted. Whatever needs the worker waits for the end of its turn, and does nothing unless it runs.
class DedicatedWorker {
public:
    explicit DedicatedWorker(const WorkerSetup& setup);
    virtual ~DedicatedWorker() = default;
    DedicatedWorker(const DedicatedWorker&) = delete;
    DedicatedWorker& operator=(const DedicatedWorker&) = delete;

    /// Owner. `cpu`: the CPU to pin the thread to; -1: any.
    void start(int cpu);
    /// Owner: joins the thread, leaving the worker's state intact.
    void end();

    /// Signals new work for a peer to the worker. Rung by whichever thread owns the peer.
    [[nodiscard]] dataplane::Doorbells& bells() { return bells_; }
    /// Has the worker ring `alarm` whenever it rings `bells`; nullptr ends that.
    void set_alarm(const dataplane::Doorbells& bells, std::shared_ptr<Alarm> alarm);
    /// A thread with an alarm: asks to be woken once the peer's send ring has drained.
    void want_room(dataplane::PeerIndex peer) { room_wanted_.ring(peer); }
    /// Runs `job` between two turns. Doorbells that it triggers have rung by the time this returns.
    virtual void between_turns(const std::function<void()>& job) = 0;

    // — see Worker; before start(), or from a job —

    [[nodiscard]] virtual bool open_inboxes(std::size_t bytes) = 0;
    virtual void attach_topics(dataplane::topics::TopicScheduler& scheduler) = 0;
    virtual bool withdraw(dataplane::PeerIndex peer, std::uint64_t number) = 0;
    [[nodiscard]] virtual bool drain_slot(dataplane::PeerIndex slot) = 0;
    [[nodiscard]] virtual bool vacate_slot(dataplane::PeerIndex slot, dataplane::SavedStreams& saved) = 0;
    virtual void restore_slot(dataplane::PeerIndex slot) = 0;
    virtual void copy_figures(dataplane::WorkerSnapshot& out) const = 0;
    [[nodiscard]] virtual bool drained(bool and_handled) const = 0;
    virtual void say_busy() = 0;
    virtual void stop_admitting() = 0;
    virtual void stop_reading(const dataplane::Doorbells& application) = 0;
    virtual void report_all() = 0;
    [[nodiscard]] virtual bool has_backlog() const = 0;

    // — at any time —

    [[nodiscard]] virtual dataplane::Peer& stream_of(dataplane::PeerIndex peer) = 0;
    [[nodiscard]] virtual dataplane::MessageAges* ages_of(dataplane::PeerIndex peer) = 0;
    [[nodiscard]] virtual const dataplane::PortCounters& port_counters() const = 0;
    [[nodiscard]] virtual const dataplane::SteeringCounters& steering() const = 0;

protected:
    /// Before the thread starts: from then on jobs wait for it.
    virtual void open() = 0;
    /// Turns until is_ending().
    virtual void run() = 0;

    [[nodiscard]] bool is_ending() const { return end_.load(std::memory_order_acquire); }
    [[nodiscard]] bool has_sleepers() const { return !sleepers_.empty(); }
    /// Rings the doorbell of the peer's application, and its alarm if it has one.
    void wake_application(const dataplane::Peer& peer);
    void wake_those_with_room();
    /// With `idle_sleep`, after each turn. True if it has slept.
    bool sleep_when_idle(protocol::Time now, bool has_work, std::uint64_t packets, protocol::Time deadline);

    [[nodiscard]] const Clock& clock() const { return clock_; }
    [[nodiscard]] bool sleeps_when_idle() const { return idle_sleep_.ns() > 0; }

private:
    struct Sleeper {
        const dataplane::Doorbells* bells;
        std::shared_ptr<Alarm> alarm;
    };

    [[nodiscard]] Alarm* alarm_of(const dataplane::Peer& peer) const;
    void live(int cpu);

    Clock clock_;
    dataplane::Transport& transport_;
    dataplane::Doorbells bells_;
    std::vector<Sleeper> sleepers_;
    dataplane::Doorbells room_wanted_;
    protocol::Duration idle_sleep_;      ///< the length of each sleep once the worker has been idle for a while
    protocol::Time busy_at_;             ///< when sleep_when_idle() last saw work
    std::uint64_t packets_at_busy_ = 0;  ///< packets received as of busy_at_
    std::thread thread_;
    alignas(dataplane::kCacheLine) std::atomic<bool> end_{false};
};

}  // namespace bowline::engine
