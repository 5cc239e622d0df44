// The orderly stop: drain, hand out what was admitted, say farewell, report the rest.
#include <algorithm>
#include <atomic>
#include <cstdlib>

#include <spdlog/logger.h>

#include "engine/state.hpp"
#include "protocol/printable.hpp"

namespace bowline::detail {

namespace {

using Stop = EngineState::Stop;

/// For the control thread to have the farewell sent, which it does at once unless the machine is overloaded.
constexpr protocol::Duration kFarewellPatience = protocol::Duration::s(2);
/// For a neighbour to make room for the farewell in its ring.
constexpr protocol::Duration kBacklogPatience = protocol::Duration::ms(200);

/// The engine whose stop waits for the end of a poll. A process has one engine at a time.
std::atomic<EngineState*> deferred_engine{nullptr};

/// A handler that calls exit() never returns to its poll.
void finish_deferred_stop() {
    EngineState* const engine = deferred_engine.load();
    if (engine != nullptr && engine->on_owner_thread()) {
        if (engine->owners_batch().is_in_handler()) {
            engine->owners_batch().released.frame = nullptr;
            end_turn(engine);
        }
        stop_unread(engine);
    }
}

template <typename Question>
void ask_all(EngineState& engine, Question&& question) {
    if (!engine.is_dedicated()) {
        question(*engine.worker);
    }
    for (const auto& dedicated : engine.workers) {
        dedicated->ask(question);
    }
}

bool is_drained(EngineState& engine) {
    // Without a handler only Senders would hear how the peers' applications have fared.
    const bool awaits_handling = !engine.stops_unread || !engine.senders.empty();
    bool drained = engine.senders.drained();
    ask_all(engine, [&](const auto& worker) {
        drained = drained && worker.drained() && (!awaits_handling || worker.all_handled());
    });
    return drained;
}

bool owner_has_unread(EngineState& engine) {
    return !engine.stops_unread &&
           (engine.is_dedicated() ? engine.conversation->application.has_unread() : engine.worker->readable());
}

/// A group that nobody polls, or that this thread does, is not waited for.
bool groups_have_unread(const EngineState& engine) {
    return std::ranges::any_of(engine.peers, [&](const PeerState* peer) {
        const void* const thread = peer->thread.load(std::memory_order_acquire);
        const dataplane::ReceiveRing& ring = engine.workers_peer(peer->index).ring;
        return thread != nullptr && thread != engine.owner && ring.consumed() != ring.readable();
    });
}

void say_farewell(EngineState& engine) {
    if (engine.is_dedicated()) {
        engine.conversation->application.begin_stop();
    }
    engine.control->begin_stop();
}

/// The owner's own peers. Those of a group are read on, also after the stop.
void stop_reading(EngineState& engine) {
    const dataplane::Doorbells* const owners = engine.is_dedicated() ? &engine.conversation->bells : nullptr;
    ask_all(engine, [&](auto& worker) { worker.stop_reading(owners); });
}

void report_all(EngineState& engine, protocol::Time now) {
    if (!engine.is_dedicated()) {
        engine.worker->send(now);
    }
    ask_all(engine, [](auto& worker) {
        worker.begin_stop();  // a thread that is sending right now reports its own messages
        worker.report_all();
    });
}

/// The farewell may be waiting behind other packets for room in a neighbour's ring.
bool has_backlog(const EngineState& engine) {
    bool waits = engine.port->has_backlog();
    for (const auto& dedicated : engine.workers) {
        dedicated->ask([&](const auto& /*worker*/) { waits = waits || dedicated->port().has_backlog(); });
    }
    return waits;
}

void advance(EngineState& engine) {
    const protocol::Time now = engine.clock.now();
    const bool is_late = now >= engine.stop_deadline;
    switch (engine.stop.load()) {
        case Stop::running:
        case Stop::done:
            break;
        case Stop::draining:
            if (const bool drained = is_drained(engine); drained || is_late) {
                engine.has_lingered = !drained;
                ask_all(engine, [](auto& worker) { worker.stop_admitting(); });
                engine.stop = Stop::handing_out;
            }
            break;
        case Stop::handing_out:
            // Nothing is admitted any more, so this ends, and what the peers are then told is final.
            if (!owner_has_unread(engine) && (is_late || !groups_have_unread(engine))) {
                if (engine.stops_unread && !engine.stops_in_doubt) {
                    stop_reading(engine);
                }
                say_farewell(engine);
                engine.stop = Stop::saying_farewell;
                engine.stop_deadline = now + kFarewellPatience;
            }
            break;
        case Stop::saying_farewell:
            if (engine.control->farewell_said() || is_late) {
                report_all(engine, now);
                engine.stop = Stop::reporting;
                engine.stop_deadline = now + kBacklogPatience;
            }
            break;
        case Stop::reporting:
            if (!owner_has_unread(engine) && (is_late || !has_backlog(engine))) {
                engine.stop = Stop::done;
            }
            break;
    }
}

void log_report(const EngineState& engine, const Event& report) {
    const bool is_certain = report.certainty == Certainty::undelivered;
    // Without a handler the stop does not wait for the peer's application, which is most likely just behind.
    engine.logger->log(is_certain || engine.has_lingered ? spdlog::level::warn : spdlog::level::info,
                       "the engine has stopped without a handler; messages {} to {} for '{}' {}", report.first,
                       report.last, protocol::printable(report.peer.name()),
                       is_certain ? "were not delivered" : "may not have been delivered");
}

}  // namespace

bool begin_stop(EngineState* state, std::chrono::nanoseconds linger) {
    if (state == nullptr || !state->on_owner_thread() || state->stop == Stop::done) {
        return false;
    }
    if (state->stop == Stop::running) {
        state->stop = Stop::draining;
        state->stop_deadline = state->clock.now() + protocol::Duration::ns(linger.count());
        state->sends_detour = true;
        state->plain_poller = nullptr;
        if (state->owners_batch().is_in_handler()) {
            state->stop_is_deferred = true;
            deferred_engine = state;
            static_cast<void>(std::atexit(finish_deferred_stop));
        }
    }
    return !state->owners_batch().is_in_handler();
}

bool step_stop(EngineState* state) {
    if (is_inherited()) {
        return true;  // the handler has forked during stop()
    }
    state->stop_is_deferred = false;
    if (!state->stops_unread) {
        state->confirm();
    }
    advance(*state);
    if (state->stop != Stop::done) {
        return false;
    }
    const std::shared_ptr<EngineState> last_owner = std::move(state->orphan);
    state->tear_down();
    return true;
}

void stop_unread(EngineState* engine, std::chrono::nanoseconds linger) {
    if (engine == nullptr || !engine->on_owner_thread()) {
        return;
    }
    engine->stops_unread = true;
    if (begin_stop(engine, linger)) {
        const Batch& batch = engine->owners_batch();
        engine->stops_in_doubt = batch.phase == Batch::Phase::collected &&
                                 std::ranges::any_of(batch.items(), [](const Item& item) { return item.number != 0; });
        engine->put_back_collected();
        const auto nothing_comes = [](const Message& /*message*/) {};
        run_stop(engine, nothing_comes);
    }
}

void notice_throw(EngineState* engine, const void* frame) {
    if (engine != nullptr && engine->on_owner_thread() && engine->owners_batch().released.has_left(frame, false)) {
        recover_from_throw(*engine);
    }
}

void drain_reports(EngineState& engine) {
    EngineState* expected = &engine;
    deferred_engine.compare_exchange_strong(expected, nullptr);
    if (!std::exchange(engine.stops_unread, false)) {
        return;
    }
    // The peers have been told where the application stopped, and nothing is sent any more, so reading on is harmless.
    Batch& batch = engine.owners_batch();
    while (owner_has_unread(engine)) {
        if (engine.is_dedicated()) {
            engine.conversation->begin_poll(batch.most());
        } else {
            batch.clear();
            engine.worker->read(batch.most(), dataplane::NoFragments(),
                                [&](dataplane::PeerIndex peer, const dataplane::PeerEvent& event) {
                                    batch.add_event(*engine.peers[peer], event);
                                });
            batch.begin_handing_out();
        }
        batch.next = batch.end;
        engine.is_dedicated() ? engine.conversation->end_poll() : engine.worker->finish_batch();
        batch.phase = Batch::Phase::idle;
        engine.senders.follow(batch.items());
        for (const Item& item : batch.items()) {
            if (item.number == 0 && item.event().kind == Event::Kind::undelivered) {
                log_report(engine, item.event());
            }
        }
    }
}

}  // namespace bowline::detail
