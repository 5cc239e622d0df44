#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <span>
#include <thread>
#include <vector>

#include "dataplane/attention.hpp"
#include "dataplane/control_messages.hpp"
#include "dataplane/doorbells.hpp"
#include "dataplane/dpdk/device.hpp"
#include "dataplane/questions.hpp"
#include "dataplane/steering_port.hpp"
#include "dataplane/worker/worker.hpp"
#include "engine/engine_port.hpp"
#include "engine/threads/alarm.hpp"
#include "engine/threads/clock.hpp"
#include "engine/threads/control_thread.hpp"
#include "engine/threads/worker_link.hpp"

namespace bowline::engine {

/// A worker on its own thread (`mode = dedicated`), with a device queue pair, its share of the peers, and the doorbells
/// that application threads ring.
class DedicatedWorker {
public:
    using Port = dataplane::SteeringPort<EnginePort>;
    using Worker = dataplane::Worker<Port>;

    /// Reference arguments must outlive this object. `config.number` is also the queue pair index.
    DedicatedWorker(dataplane::dpdk::Device& device, dataplane::HandOver& ways, const dataplane::WorkerConfig& config,
                    WorkerLink& link, std::span<dataplane::PeerActivity> activity, protocol::Random random,
                    const Clock& clock);
    ~DedicatedWorker() { end(); }
    DedicatedWorker(const DedicatedWorker&) = delete;
    DedicatedWorker& operator=(const DedicatedWorker&) = delete;

    /// `cpu`: the CPU to pin the thread to; -1: any. `idle_sleep`: the length of each sleep once the worker has been
    /// idle for a while; 0: never sleep.
    void start(ControlThread& control, int cpu, protocol::Duration idle_sleep);
    /// Joins the thread, leaving the worker's state intact.
    void end();

    /// Use only before start() or after end(). The application side of its peers is accessible at any time.
    [[nodiscard]] Worker& worker() { return worker_; }
    [[nodiscard]] Port& port() { return port_; }
    /// Signals new work for a peer to the worker. Rung by whichever thread owns the peer.
    [[nodiscard]] dataplane::Doorbells& bells() { return bells_; }
    /// Any thread: see Questions. Doorbells triggered by the question have rung by the time ask() returns.
    template <typename Question>
    bool ask(Question&& question) {
        return questions_.ask(question);
    }
    /// Any thread: has the worker ring `alarm` whenever it rings `bells`; nullptr ends that. Waits for one turn.
    void set_alarm(const dataplane::Doorbells& bells, std::shared_ptr<Alarm> alarm);
    /// A thread with an alarm: asks to be woken once the peer's send ring has drained.
    void want_room(dataplane::PeerIndex peer) { room_wanted_.ring(peer); }

private:
    struct Sleeper {
        const dataplane::Doorbells* bells;
        std::shared_ptr<Alarm> alarm;
    };

    [[nodiscard]] Alarm* alarm_of(const dataplane::Peer& peer) const;
    [[gnu::noinline]] void wake_applications();
    void run(ControlThread& control, int cpu);
    void sleep_when_idle(protocol::Time now, bool has_work);
    void tell_applications();

    WorkerLink& link_;
    Clock clock_;
    dataplane::Doorbells bells_;
    dataplane::Attention attention_;
    Port port_;
    Worker worker_;
    std::uint64_t told_ = 0;
    std::vector<Sleeper> sleepers_;
    dataplane::Doorbells room_wanted_;
    protocol::Duration idle_sleep_;
    protocol::Time busy_at_;             ///< when sleep_when_idle() last saw work
    std::uint64_t packets_at_busy_ = 0;  ///< packets received as of busy_at_
    std::thread thread_;
    dataplane::Questions<Worker> questions_;
    alignas(dataplane::kCacheLine) std::atomic<bool> end_{false};
};

}  // namespace bowline::engine
