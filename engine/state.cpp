#include "engine/state.hpp"

#include <algorithm>

#include "dataplane/counter_names.hpp"
#include "dataplane/process/memory_limit.hpp"
#include "engine/capture_switch.hpp"
#include "engine/host_group.hpp"
#include "engine/log.hpp"

namespace bowline::detail {

using dataplane::PeerIndex;

EngineState::EngineState(const Config& c)
    : config(c), roster(c), spread(c.workers, static_cast<std::uint16_t>(roster.capacity())), batch(kBatchMost) {}

EngineState::~EngineState() { tear_down(); }

[[gnu::flatten]] std::span<const Item> EngineState::begin_poll(std::size_t limit) {
    if (is_dedicated()) {
        return conversation->begin_poll(limit);
    }
    batch.clear();
    if (worker == nullptr) {
        return {};
    }
    // Read the clock before polling the device, so that it adds no latency to a received packet.
    now = clock.now();
    if (worker->has_to_send()) {
        // Transmit messages queued since the last turn first, then poll the device while they are in flight.
        worker->transmit(now);
        now =
            clock.now();  // a burst can take longer than a round trip, whose ack would then seem to have taken no time
    }
    idle_turn = !worker->fetch() && !worker->readable() && !worker->due(now);
    if (idle_turn) {
        return {};
    }
    worker->receive(now);
    worker->read(
        std::min(limit, batch.most()),
        [this](PeerIndex peer, const std::byte* bytes, std::uint32_t size, std::uint64_t number,
               protocol::Packet* packet) { batch.add_message(*peers[peer], bytes, size, number, packet); },
        [this](PeerIndex peer, const dataplane::PeerEvent& event) { batch.add_event(*peers[peer], event); },
        [this](PeerIndex peer, const dataplane::Fragment& fragment) { batch.add_fragment(*peers[peer], fragment); });
    return batch.items();
}

[[gnu::flatten]] void EngineState::end_poll() {
    if (is_dedicated()) {
        return conversation->end_poll();
    }
    if (worker == nullptr) {
        return;
    }
    if (!idle_turn) {
        // Transmit replies first, then free the requests' buffers while the replies are in flight.
        worker->send(now);
        worker->finish_batch();
    }
    worker->end_turn(now, !idle_turn);
    control->worker_turned(*links.front());
}

std::span<const Item> EngineState::begin_full_poll(std::size_t limit) {
    if (!on_owner_thread()) {
        return {};
    }
    if (waiter != nullptr) {
        waiter->before_poll();
    }
    if (stop <= Stop::draining) {
        senders.feed();
    }
    const std::span<const Item> items = begin_poll(limit);
    senders.follow(items);
    return items;
}

void EngineState::end_full_poll() {
    if (!on_owner_thread()) {
        return;
    }
    end_poll();
    if (waiter != nullptr) {
        waiter->after_poll();
    }
}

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
    return dataplane::process::no_memory();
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

// — stopping —

bool EngineState::drained() {
    if (!is_dedicated()) {
        return worker->drained();
    }
    return std::ranges::all_of(workers, [](const auto& dedicated) {
        bool is_drained = true;
        dedicated->ask([&](const auto& asked) { is_drained = asked.drained(); });
        return is_drained;
    });
}

/// The farewell may be waiting behind other packets for room in a neighbour's ring.
bool EngineState::has_backlog() const {
    bool waits = port->has_backlog();
    for (const auto& dedicated : workers) {
        dedicated->ask([&](const auto& /*worker*/) { waits = waits || dedicated->port().has_backlog(); });
    }
    return waits;
}

void EngineState::report_all(protocol::Time time) {
    if (!is_dedicated()) {
        worker->send(time);
        worker->report_all();
    }
    for (const auto& dedicated : workers) {
        dedicated->ask([&](auto& asked) {
            asked.begin_stop();  // a thread that is sending right now reports its own messages
            asked.report_all();
        });
    }
}

void EngineState::step_stop() {
    const protocol::Time time = clock.now();
    const bool late = time >= stop_deadline;
    switch (stop.load()) {
        case Stop::running:
        case Stop::done:
            break;
        case Stop::draining:
            if ((senders.drained() && drained()) || late) {
                // Nothing is admitted after this, so the state reported to the peers is final.
                if (is_dedicated()) {
                    conversation->application.begin_stop();
                }
                control->begin_stop();
                stop = Stop::saying_farewell;
                stop_deadline = time + protocol::Duration::ms(200);
            }
            break;
        case Stop::saying_farewell:
            if (control->farewell_said() || late) {
                report_all(time);
                stop = Stop::reporting;
                stop_deadline = time + protocol::Duration::ms(200);
            }
            break;
        case Stop::reporting:
            // This loop's polls deliver the final reports; an empty poll means that all are delivered.
            if (((is_dedicated() ? conversation->batch : batch).items().empty() && !has_backlog()) || late) {
                stop = Stop::done;
            }
            break;
    }
}

void EngineState::tear_down() {
    stop = Stop::done;
    sends_detour = true;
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

PeerStatus EngineState::status_of(PeerIndex index) const {
    PeerStatus status;
    const auto look = [&](const auto& its_worker) {
        const dataplane::Peer& peer = its_worker.peer(index);
        status.acknowledged = peer.send.acknowledged_message();
        status.queued_packets = peer.send.window().queued_pkts();
        status.in_flight_packets = peer.send.window().unacked_pkts();
        status.packets_sent = peer.send.counters().packets;
        status.retransmits = peer.send.counters().retransmits;
        status.acks_received = peer.send.counters().acks;
        status.srtt_ns = peer.send.rtt().srtt().ns();
    };
    if (is_dedicated()) {
        workers[spread.owner(index)]->ask(look);
    } else {
        look(*worker);
    }
    return status;
}

void EngineState::copy_figures(dataplane::WorkerSnapshot& out) const {
    if (!is_dedicated()) {
        worker->copy_figures(out, 0, peers.size());
    }
    for (const auto& dedicated : workers) {
        dedicated->ask([&](const auto& asked) { asked.copy_figures(out, 0, peers.size()); });
    }
}

std::uint64_t EngineState::port_counter(std::uint64_t dataplane::dpdk::PortCounters::*counter) const {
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
    const dataplane::dpdk::DeviceStats stats = device->stats();
    counters.push_back({"device_rx_packets", stats.rx_packets});
    counters.push_back({"device_tx_packets", stats.tx_packets});
    counters.push_back({"device_rx_missed", stats.rx_missed});
    counters.push_back({"device_rx_errors", stats.rx_errors});
    counters.push_back({"device_tx_errors", stats.tx_errors});
    counters.push_back({"device_rx_no_buffer", stats.rx_no_buffer});
    const dataplane::dpdk::LinkStatus link = device->link();
    counters.push_back({"device_link_up", link.up ? 1U : 0U});
    counters.push_back({"device_reopened", link.reopened});
    for (const dataplane::dpdk::NamedCounter& counter : dataplane::dpdk::kPortCounters) {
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
        peer.address = roster.ip(i).to_string();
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
