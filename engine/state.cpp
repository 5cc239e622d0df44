#include "engine/state.hpp"

#include <algorithm>
#include <thread>

#include "dataplane/counter_names.hpp"
#include "engine/members/host_group.hpp"
#include "engine/observe/capture_switch.hpp"
#include "engine/observe/log.hpp"
#include "os/memory_limit.hpp"

namespace bowline::detail {

using dataplane::PeerIndex;

EngineState::EngineState(const Config& c)
    : config(c), roster(c), spread(c.workers, static_cast<std::uint16_t>(roster.capacity())), batch(kBatchMost) {
    batch.engine = this;
}

EngineState::~EngineState() { tear_down(); }

Result<void> EngineState::check_running() const {
    if (!on_owner_thread()) {
        return not_owner_error("engine");
    }
    return stop == Stop::running ? Result<void>() : Error{Error::Kind::misuse, "the engine is stopping or has stopped"};
}

Result<void> EngineState::make_waiter() try {
    if (Result<void> usable = check_running(); !usable || waiter != nullptr) {
        return usable;
    }
    auto made = std::make_unique<Waiter>(*this, conversation.get(), alarm);
    const Result<void> opened = made->open();
    if (opened) {
        waiter = std::move(made);
        plain_poller.store(nullptr, std::memory_order_relaxed);
    }
    return opened;
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

bool EngineState::take_hold() {
    if (!is_dedicated()) {
        // Single thread: avoid the cost of an atomic add.
        const std::size_t now_held = held.load(std::memory_order_relaxed);
        held.store(now_held + (now_held < config.held_max ? 1 : 0), std::memory_order_relaxed);
        return now_held < config.held_max;
    }
    if (held.fetch_add(1, std::memory_order_relaxed) < config.held_max) {
        return true;
    }
    held.fetch_sub(1, std::memory_order_relaxed);
    return false;
}

void EngineState::give_up_hold() {
    if (is_dedicated()) {
        held.fetch_sub(1, std::memory_order_relaxed);
    } else {
        held.store(held.load(std::memory_order_relaxed) - 1, std::memory_order_relaxed);
    }
}

std::vector<dataplane::RemoteApplication::Line> EngineState::lines() const {
    std::vector<dataplane::RemoteApplication::Line> out;
    out.reserve(peers.size());
    for (const PeerState* const peer : peers) {
        engine::DedicatedWorker& dedicated = *workers[spread.owner(peer->index)];
        out.push_back({&dedicated.worker().peer(peer->index), &dedicated.bells()});
    }
    return out;
}

Result<void> EngineState::post(engine::ControlRequest request) {
    const bool running = stop == Stop::running;
    const auto posted = running ? control->post(std::move(request)) : engine::ControlInbox::Posted::closed;
    switch (posted) {
        case engine::ControlInbox::Posted::yes:
            return {};
        case engine::ControlInbox::Posted::full:
            return Error{Error::Kind::system, "too many requests are pending: poll and try again"};
        case engine::ControlInbox::Posted::closed:
            break;
    }
    return Error{Error::Kind::misuse, "the engine is stopping or has stopped"};
}

void EngineState::tear_down() {
    stop = Stop::done;
    sends_detour = true;
    plain_poller = nullptr;
    if (!slot.is_ours()) {
        return;  // already done; process-wide state may now belong to the next engine
    }
    for (const auto& dedicated : workers) {
        dedicated->end();
    }
    if (control != nullptr) {
        control->join();
    }
    if (discovery != nullptr) {
        discovery->session().stop();
    }
    services.reset();
    drain_reports(*this);
    senders.end();
    if (waiter != nullptr) {
        waiter->close();
    }
    if (logger != nullptr) {
        engine::end_log_callback(*logger);
    }
    has_ended.store(true, std::memory_order_release);
    if (open_groups.load(std::memory_order_acquire) != 0) {
        return;  // other threads are still reading; the destructor runs after the last one
    }
    // Reclaim the frames that the control thread left in the notice rings.
    for (const auto& link : links) {
        while (dataplane::Notice* notice = port != nullptr ? link->notices.front() : nullptr) {
            if (notice->packet != nullptr) {
                port->free(notice->packet);
            }
            link->notices.pop();
        }
    }
    discovery.reset();
    controller.reset();
    conversation.reset();
    workers.clear();
    ways.reset();
    inline_peers = nullptr;
    worker.reset();
    worker_thread.reset();
    port.reset();
    engine::capture_switch().detach();
    host.reset();
    telemetry.reset();
    crash_dump.reset();
    device.reset();
    fork_guard.reset();
    slot.give_back();
}

// — figures —

dataplane::SendProgress EngineState::progress_of(const PeerState& state) const {
    dataplane::Peer& peer = workers_peer(state.index);
    dataplane::SendProgress progress;
    if (is_dedicated()) {
        // Whoever has seen an answer expects the question to be acknowledged. The worker is then in mid-turn.
        while (!peer.inbox->progress().covers(peer.reader.position()) && stop != Stop::done) {
            std::this_thread::yield();
        }
        progress = peer.inbox->progress().load(state.accepted + 1);
    } else {
        progress = dataplane::SendProgress(peer.send);
    }
    const Batch& polled = state.conversation != nullptr ? state.conversation->batch : batch;
    peer.show(progress, polled.phase == Batch::Phase::collected);
    if (state.index == roster.capacity()) {
        progress.handled = std::min(progress.handled, state.delivered);
    }
    return progress;
}

void EngineState::copy_figures(dataplane::WorkerSnapshot& out) const {
    if (!is_dedicated()) {
        worker->copy_figures(out, 0, peers.size());
    }
    for (const auto& dedicated : workers) {
        dedicated->ask([&](const auto& asked) { asked.copy_figures(out, 0, peers.size()); });
    }
}

std::uint64_t EngineState::port_counter(std::uint64_t dataplane::PortCounters::*counter) const {
    std::uint64_t sum = port->counters().*counter;
    for (const auto& dedicated : workers) {
        sum += dedicated->port().counters().*counter;
    }
    return sum;
}

std::vector<Counter> EngineState::counters_with(const dataplane::WorkerSnapshot& worker_figures) const {
    std::vector<Counter> counters = counters_of(worker_figures);
    controller->counters().for_each([&](const char* group, const char* name, std::uint64_t value) {
        counters.push_back({std::string(group) + "_" + name, value});
    });
    counters.push_back({"control_requests_refused", control->requests_refused()});
    counters.push_back({"turn_stalls", records->stalls()});
    counters.push_back({"peer_stalls", watchdog->stalls()});
    engine::Discovery::add_counters(discovery.get(), counters);
    engine::HostGroup::add_counters(host.get(), counters);
    const dataplane::DeviceStats stats = device->stats();
    counters.push_back({"device_rx_packets", stats.rx_packets});
    counters.push_back({"device_tx_packets", stats.tx_packets});
    counters.push_back({"device_rx_missed", stats.rx_missed});
    counters.push_back({"device_rx_errors", stats.rx_errors});
    counters.push_back({"device_tx_errors", stats.tx_errors});
    counters.push_back({"device_rx_no_buffer", stats.rx_no_buffer});
    const dataplane::LinkStatus link = device->link();
    counters.push_back({"device_link_up", link.up ? 1U : 0U});
    counters.push_back({"device_reopened", link.reopened});
    for (const dataplane::NamedCounter& counter : dataplane::kPortCounters) {
        counters.push_back({std::string(counter.name), port_counter(counter.value)});
    }
    // These counters reveal a queue that receives nothing, or whose packets are never delivered.
    for (std::size_t i = 0; i < workers.size(); ++i) {
        const dataplane::SteeringCounters& steering = workers[i]->port().steering();
        const std::string queue = "queue_" + std::to_string(i);
        counters.push_back({queue + "_rx_packets", steering.from_queue.load(std::memory_order_relaxed)});
        counters.push_back({queue + "_handed_over", steering.handed_over.load(std::memory_order_relaxed)});
        counters.push_back({queue + "_hand_over_refused", steering.refused.load(std::memory_order_relaxed)});
    }
    return counters;
}

/// Reads the worker's memory as a monitor of shared memory would. It follows no pointer that the worker changes, so if
/// the application resumes meanwhile, the worst outcome is figures from two different turns.
engine::Report EngineState::peek_report() const {
    dataplane::WorkerSnapshot seen(peers.size());
    copy_figures(seen);
    engine::Report report = make_report(&seen);
    report.worker_answers = false;
    return report;
}

/// On the control thread.
engine::Report EngineState::make_report(const dataplane::WorkerSnapshot* worker_figures) const {
    engine::Report report;
    report.name = config.name;
    report.address = config.address;
    report.incarnation = controller->local().incarnation;
    report.external_views = config.views == Config::Views::external;
    report.view_id = controller->view().id;
    report.security = controller->security();
    report.members = engine::members_of(*this);
    if (discovery != nullptr) {
        report.etcd = discovery->session().status();
    }
    // After a reload, the roster or the controller may not know the new peers yet.
    const std::size_t known = std::min(roster.size(), controller->peer_count());
    for (std::size_t i = 0; i < known; ++i) {
        if (!roster.is_configured(i)) {
            continue;
        }
        const auto index = static_cast<PeerIndex>(i);
        engine::PeerReport& peer = report.peers.emplace_back();
        peer.number = index;
        peer.name = roster.name(i);
        peer.address = roster.address(i);
        peer.on_host = controller->is_on_host(index);
        peer.in_view = controller->in_view(index);
        peer.from_etcd = discovery != nullptr && discovery->membership().members().contains(peer.name);
        peer.back_pressured = peers[i]->back_pressured.load(std::memory_order_relaxed);
        peer.associated = controller->associated(index);
        peer.incarnation = peer.associated ? controller->handshake(index).agreement().peer.incarnation : 0;
        if (const control::KeyExchange* const exchange = controller->key_exchange(index)) {
            peer.proved = exchange->has_session() && peer.associated;
            peer.public_key = exchange->peer_key() ? protocol::to_hex(exchange->peer_key()->bytes) : "";
            peer.sessions = exchange->sessions_made();
        }
        if (worker_figures != nullptr) {
            peer.connection = worker_figures->peers[i];
        }
    }
    if (worker_figures != nullptr) {
        for (engine::PeerReport& peer : report.peers) {
            const engine::Reachability reachability{
                .in_view = peer.in_view,
                .external_views = report.external_views,
                .neighbour_known = controller->reaches(peer.number),
                .associated = peer.associated,
                .on_host = peer.on_host,
                .congestion_controlled = config.congestion != Config::Congestion::fixed};
            peer.not_sending = engine::why_not_sending(reachability, peer.connection);
            peer.not_receiving = engine::why_not_receiving(peer.connection);
        }
        report.counters = counters_with(*worker_figures);
    }
    return report;
}

std::vector<Counter> counters_of(const dataplane::WorkerSnapshot& figures) {
    std::vector<Counter> out;
    for (const auto& counter : dataplane::kWorkerCounterNames) {
        out.push_back({counter.name, figures.counters.*counter.value});
    }
    const auto sum = [&](const auto& names, auto counters_of_peer) {
        for (const auto& counter : names) {
            std::uint64_t value = 0;
            for (const dataplane::ConnectionSnapshot& peer : figures.peers) {
                value += counters_of_peer(peer).*counter.value;
            }
            out.push_back({counter.name, value});
        }
    };
    sum(dataplane::kSendCounterNames, [](const dataplane::ConnectionSnapshot& peer) { return peer.send.counters; });
    sum(dataplane::kReceiveCounterNames,
        [](const dataplane::ConnectionSnapshot& peer) { return peer.receive.counters; });
    for (std::size_t i = 1; i < protocol::wire::kDecodeErrors; ++i) {
        const auto error = static_cast<protocol::wire::DecodeError>(i);
        out.push_back(
            {std::string(dataplane::kMalformedPrefix) + protocol::wire::name_of(error), figures.decode_errors[i]});
    }
    for (std::size_t i = 1; i < protocol::wire::kStrays; ++i) {
        const auto stray = static_cast<protocol::wire::Stray>(i);
        out.push_back({std::string(dataplane::kStrayPrefix) + protocol::wire::name_of(stray), figures.strays[i]});
    }
    return out;
}

}  // namespace bowline::detail
