#include "engine/threads/dedicated_workers.hpp"

#include <algorithm>
#include <string>

#include "dataplane/worker/worker.hpp"
#include "engine/config/cpu_list.hpp"
#include "engine/members/roster.hpp"

namespace bowline::engine {

namespace {

constexpr std::size_t kInboxBytes = 1U << 18U;

/// One worker's share of the node's packets.
dataplane::WorkerConfig share_of(const WorkerSetup& setup, std::uint16_t number) {
    const dataplane::PoolShares& shares = setup.sizing.shares;
    const std::uint32_t all = std::max(static_cast<std::uint32_t>(expected_peers(setup.config)), 1U);
    dataplane::WorkerConfig own = setup.node;
    own.number = number;
    const std::size_t peers = dataplane::count_own(own, all);
    if (own.lent_to_topics != 0) {
        own.topic_packets_max = static_cast<std::uint32_t>(own.lent_to_topics / 2 / all * peers);
        own.lent_to_topics = 2 * own.topic_packets_max;
        if (peers == 0) {
            own.topic_packets_max = 128;  // from this worker's reserve, for peers that are added later
        }
    }
    // Plus one packet per peer slot, for the application to fill.
    own.data_packets_max = static_cast<std::uint32_t>(shares.data_pkts_max / all * peers +
                                                      dataplane::count_own(own, own.peers) + dataplane::kOwnPackets);
    own.received_packets_max =
        static_cast<std::uint32_t>(shares.received_pkts_max / all * peers + dataplane::kOwnWindow);
    return own;
}

}  // namespace

std::vector<int> worker_cpus(const Config& config) {
    std::vector<int> cpus = *parse_cpu_list(config.cpus);
    cpus.resize(config.workers, config.cpu);
    return cpus;
}

DedicatedWorkers::DedicatedWorkers(const WorkerSetup& setup)
    : spread_(setup.channels.spread),
      peers_(setup.peers),
      expires_(setup.config.expire_after_ns > 0),
      cpus_(worker_cpus(setup.config)),
      ways_(spread_) {}

Result<std::unique_ptr<Workers>> DedicatedWorkers::make(const WorkerSetup& setup, const MakeWorker& make_worker) {
    std::unique_ptr<DedicatedWorkers> all(new DedicatedWorkers(setup));
    for (std::uint16_t number = 0; number < setup.config.workers; ++number) {
        all->workers_.push_back(make_worker(share_of(setup, number), all->ways_));
        if (!all->workers_.back()->open_inboxes(kInboxBytes)) {
            return no_address_space(setup.config);
        }
    }
    all->owner_ = std::make_unique<RemotePoller>(*all, setup.owners_batch);
    setup.peers.for_attached([&](detail::PeerState& peer) {
        peer.poller = all->owner_.get();
        all->stream_of(peer.index).application = &all->owner_->bells();
    });
    return std::unique_ptr<Workers>(std::move(all));
}

void DedicatedWorkers::start() {
    for (std::size_t i = 0; i < workers_.size(); ++i) {
        workers_[i]->start(cpus_[i]);
    }
}

void DedicatedWorkers::end() {
    for (const std::unique_ptr<DedicatedWorker>& worker : workers_) {
        worker->end();
    }
    have_ended_.store(true, std::memory_order_release);
}

void DedicatedWorkers::ask_all(const std::function<void(DedicatedWorker&)>& question) {
    for (const std::unique_ptr<DedicatedWorker>& worker : workers_) {
        worker->between_turns([&] { question(*worker); });
    }
}

void DedicatedWorkers::set_alarm(const dataplane::Doorbells& bells, const std::shared_ptr<Alarm>& alarm) {
    for (const std::unique_ptr<DedicatedWorker>& worker : workers_) {
        worker->set_alarm(bells, alarm);
    }
}

void DedicatedWorkers::give(std::span<const dataplane::PeerIndex> members, RemotePoller& to, const void* thread) {
    for (const dataplane::PeerIndex index : members) {
        peers_[index].thread.store(nullptr, std::memory_order_relaxed);
        peers_[index].poller = &to;
    }
    // Once a worker has answered, it no longer rings the old doorbells for these peers.
    ask_all([&](const DedicatedWorker& asked) {
        for (const dataplane::PeerIndex index : members) {
            if (&worker_of(index) == &asked) {
                stream_of(index).application = &to.bells();
            }
        }
    });
    for (const dataplane::PeerIndex index : members) {
        to.bells().ring(index);  // pending work may have been signalled to the previous owner
        peers_[index].thread.store(thread, std::memory_order_release);
    }
}

void DedicatedWorkers::attach_topics(Schedulers schedulers) {
    for (std::size_t i = 0; i < workers_.size(); ++i) {
        workers_[i]->between_turns([&] { workers_[i]->attach_topics(*schedulers[i]); });
    }
}

void DedicatedWorkers::between_turns(std::size_t worker, const std::function<void()>& work) {
    workers_[worker]->between_turns([&] { work(); });
}

bool DedicatedWorkers::withdraw(dataplane::PeerIndex peer, std::uint64_t number) {
    bool withdrawn = false;
    worker_of(peer).between_turns([&] { withdrawn = worker_of(peer).withdraw(peer, number); });
    return withdrawn;
}

bool DedicatedWorkers::drain_slot(dataplane::PeerIndex slot) {
    bool is_drained = false;
    worker_of(slot).between_turns([&] { is_drained = worker_of(slot).drain_slot(slot); });
    return is_drained;
}

bool DedicatedWorkers::vacate_slot(dataplane::PeerIndex slot, dataplane::SavedStreams& saved) {
    bool is_vacant = false;
    worker_of(slot).between_turns([&] { is_vacant = worker_of(slot).vacate_slot(slot, saved); });
    if (is_vacant) {
        owner_->release({&slot, 1});  // so that no poll reads the slot while the worker restores its next peer
    }
    return is_vacant;
}

void DedicatedWorkers::restore_slot(dataplane::PeerIndex slot) {
    worker_of(slot).between_turns([&] { worker_of(slot).restore_slot(slot); });
}

void DedicatedWorkers::copy_figures(dataplane::WorkerSnapshot& out) {
    ask_all([&](const DedicatedWorker& worker) { worker.copy_figures(out); });
}

void DedicatedWorkers::add_counters(std::vector<Counter>& counters) const {
    std::vector<const dataplane::PortCounters*> ports;
    for (const std::unique_ptr<DedicatedWorker>& worker : workers_) {
        ports.push_back(&worker->port_counters());
    }
    add_port_counters(ports, counters);
    // These counters reveal a queue that receives nothing, or whose packets are never delivered.
    for (std::size_t i = 0; i < workers_.size(); ++i) {
        const dataplane::SteeringCounters& steering = workers_[i]->steering();
        const std::string queue = "queue_" + std::to_string(i);
        counters.push_back({queue + "_rx_packets", steering.from_queue.load(std::memory_order_relaxed)});
        counters.push_back({queue + "_handed_over", steering.handed_over.load(std::memory_order_relaxed)});
        counters.push_back({queue + "_hand_over_refused", steering.refused.load(std::memory_order_relaxed)});
    }
}

bool DedicatedWorkers::drained(bool and_handled) {
    bool all = true;
    ask_all([&](const DedicatedWorker& worker) { all = all && worker.drained(and_handled); });
    return all;
}

void DedicatedWorkers::say_busy() { ask_all(&DedicatedWorker::say_busy); }

void DedicatedWorkers::stop_admitting() { ask_all(&DedicatedWorker::stop_admitting); }

void DedicatedWorkers::stop_reading() {
    ask_all([this](DedicatedWorker& worker) { worker.stop_reading(owner_->bells()); });
}

void DedicatedWorkers::report_all(protocol::Time /*now*/) { ask_all(&DedicatedWorker::report_all); }

bool DedicatedWorkers::has_backlog() {
    bool any = false;
    ask_all([&](const DedicatedWorker& worker) { any = any || worker.has_backlog(); });
    return any;
}

}  // namespace bowline::engine
