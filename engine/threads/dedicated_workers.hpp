#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "dataplane/steering_port.hpp"
#include "engine/threads/dedicated_worker.hpp"
#include "engine/threads/remote_poller.hpp"
#include "engine/threads/workers.hpp"

namespace bowline::engine {

/// `mode = dedicated`: each worker has a thread, a queue of the transport, and a share of the peers and the packets.
class DedicatedWorkers final : public Workers {
public:
    using MakeWorker =
        std::function<std::unique_ptr<DedicatedWorker>(const dataplane::WorkerConfig&, dataplane::HandOver&)>;
    static Result<std::unique_ptr<Workers>> make(const WorkerSetup& setup, const MakeWorker& make_worker);
    ~DedicatedWorkers() override { end(); }

    // — any thread —

    [[nodiscard]] DedicatedWorker& worker_of(dataplane::PeerIndex peer) const { return *workers_[spread_.owner(peer)]; }
    [[nodiscard]] detail::PeerStates peers() const { return peers_; }
    [[nodiscard]] dataplane::Peer& stream_of(dataplane::PeerIndex peer) const {
        return worker_of(peer).stream_of(peer);
    }
    [[nodiscard]] bool expires() const { return expires_; }
    [[nodiscard]] bool have_ended() const { return have_ended_.load(std::memory_order_acquire); }
    /// See DedicatedWorker::set_alarm().
    void set_alarm(const dataplane::Doorbells& bells, const std::shared_ptr<Alarm>& alarm);
    /// Transfers the peers to `thread`, which reaches them through `to`. Called by their previous owner.
    void give(std::span<const dataplane::PeerIndex> members, RemotePoller& to, const void* thread);

    RemotePoller& owners_poller() override { return *owner_; }
    DedicatedWorkers* dedicated() override { return this; }
    void start() override;
    void turn_unread() override {}
    void keep_alive(protocol::Duration /*interval*/) override {}
    void say_busy() override;
    void end() override;
    void attach_topics(Schedulers schedulers) override;
    void between_turns(std::size_t worker, const std::function<void()>& work) override;
    bool withdraw(dataplane::PeerIndex peer, std::uint64_t number) override;
    bool drain_slot(dataplane::PeerIndex slot) override;
    bool vacate_slot(dataplane::PeerIndex slot, dataplane::SavedStreams& saved) override;
    void restore_slot(dataplane::PeerIndex slot) override;
    void copy_figures(dataplane::WorkerSnapshot& out) override;
    void add_counters(std::vector<Counter>& counters) const override;
    bool drained(bool and_handled) override;
    void stop_admitting() override;
    void stop_reading() override;
    void report_all(protocol::Time now) override;
    bool has_backlog() override;

private:
    explicit DedicatedWorkers(const WorkerSetup& setup);
    void ask_all(const std::function<void(DedicatedWorker&)>& question);

    dataplane::Spread spread_;
    detail::PeerStates peers_;
    bool expires_;
    std::vector<int> cpus_;
    dataplane::HandOver ways_;
    std::vector<std::unique_ptr<DedicatedWorker>> workers_;
    std::unique_ptr<RemotePoller> owner_;
    std::atomic<bool> have_ended_{false};
};

/// The CPU of each dedicated worker, in order; -1: any.
std::vector<int> worker_cpus(const Config& config);

}  // namespace bowline::engine
