// The owner's poll: what happens before and after its handler is called.
#include "engine/state.hpp"

namespace bowline::detail {

namespace {

using dataplane::PeerIndex;

/// `ToRewind`: even the first item may be put back.
template <bool ToRewind>
[[gnu::flatten]] Turn* begin_inline(EngineState& engine, std::size_t limit) {
    EngineWorker& worker = *engine.worker;
    Batch& batch = engine.batch;
    batch.clear();
    batch.worker_waits.store(false, std::memory_order_relaxed);
    // Read the clock before polling the device, so that it adds no latency to a received packet.
    engine.now = engine.clock.now();
    worker.on_gap(std::exchange(engine.turn_began, engine.now), engine.now);
    if (worker.has_to_send()) {
        // Transmit messages queued since the last turn first, then poll the device while they are in flight.
        worker.transmit(engine.now);
        // A burst can take longer than a round trip, whose ack would then seem to have taken no time.
        engine.now = engine.clock.now();
    }
    engine.idle_turn = !worker.fetch() && !worker.readable() && !worker.due(engine.now);
    if (engine.idle_turn) {
        return batch.begin_handing_out();
    }
    worker.receive(engine.now);
    const auto on_message = [&](PeerIndex peer, const std::byte* bytes, std::uint32_t size, std::uint64_t number,
                                protocol::Packet* packet) {
        engine.batch.add_message(*engine.peers[peer], bytes, size, number, packet);
    };
    const auto on_event = [&](PeerIndex peer, const dataplane::PeerEvent& event) {
        engine.batch.add_event(*engine.peers[peer], event);
    };
    const auto on_fragment = [&](PeerIndex peer, const dataplane::Fragment& fragment) {
        engine.batch.add_fragment(*engine.peers[peer], fragment);
    };
    if constexpr (ToRewind) {
        worker.read_any(std::min(limit, batch.most()), on_message, on_event, on_fragment);
    } else {
        worker.read(std::min(limit, batch.most()), on_message, on_event, on_fragment);
    }
    return batch.begin_handing_out();
}

[[gnu::noinline]] void put_back_inline(EngineState& engine) {
    engine.batch.put_back_rest([&](PeerIndex peer, std::size_t count) { engine.worker->rewind(peer, count); });
}

void close_inline(EngineState& engine) {
    engine.worker->end_turn(engine.now, !engine.idle_turn);
    engine.control->worker_turned(*engine.links.front());
}

[[gnu::flatten]] void end_inline(EngineState& engine) {
    if (!engine.idle_turn) {
        if (engine.batch.next != engine.batch.end) [[unlikely]] {
            put_back_inline(engine);
        }
        // Transmit replies first, then free the requests' buffers while the replies are in flight.
        engine.worker->send(engine.now);
        engine.worker->finish_batch();
    }
    engine.batch.phase = Batch::Phase::idle;
    close_inline(engine);
}

/// What a poll needs beyond the worker; see EngineState::plain_poller. False if the caller may not poll.
[[gnu::noinline]] bool prepare_full_turn(EngineState& engine) {
    if (!engine.on_owner_thread() || engine.stop == EngineState::Stop::done || engine.owners_batch().is_in_handler()) {
        return false;
    }
    engine.confirm();
    if (engine.waiter != nullptr) {
        engine.waiter->before_poll();
    }
    if (engine.stop <= EngineState::Stop::draining) {
        engine.senders.feed();
    }
    return true;
}

/// Ends a batch that was collected, of which the program has had the items before `next`.
void finish_collected(EngineState& engine) {
    if (engine.is_dedicated()) {
        engine.conversation->end_poll();
    } else {
        put_back_inline(engine);
        engine.worker->finish_batch();
        engine.batch.phase = Batch::Phase::idle;
    }
    engine.senders.follow(engine.owners_batch().handed_out());
}

bool is_plain(const EngineState& engine) {
    return engine.plain_poller.load(std::memory_order_relaxed) == thread_token();
}

}  // namespace

Turn* begin_turn(EngineState* state, std::size_t limit) {
    if (state == nullptr) [[unlikely]] {
        return nullptr;
    }
    if (!is_plain(*state) || state->owners_batch().phase != Batch::Phase::idle) [[unlikely]] {
        if (!prepare_full_turn(*state)) {
            return nullptr;
        }
        limit = state->stops_unread ? 0 : limit;
    }
    return state->is_dedicated() ? state->conversation->begin_poll(limit) : begin_inline<false>(*state, limit);
}

/// Control asks the worker for a heartbeat when a peer has not heard from it for that long, so the peer still does well
/// before it would suspect this node.
bool is_overdue(const Turn* turn) {
    const EngineState& engine = *static_cast<const Batch*>(turn)->engine;  // NOLINT(*-static-cast-downcast): all are
    return (engine.clock.now() - engine.turn_began).ns() > engine.config.heartbeat_ns / 4;
}

bool end_turn(EngineState* state) {
    const bool is_full = !is_plain(*state);
    if (is_full) [[unlikely]] {
        if (!state->on_owner_thread()) {
            return false;  // the handler has forked
        }
        if (state->expires) {
            state->now = state->clock.now();  // a reply ages while the handler goes on
        }
    }
    state->is_dedicated() ? state->conversation->end_poll() : end_inline(*state);
    if (!is_full) [[likely]] {
        return false;
    }
    state->senders.follow(state->owners_batch().handed_out());
    if (state->waiter != nullptr) {
        state->waiter->after_poll();
    }
    return state->stop != EngineState::Stop::running;
}

void break_turn(EngineState* state) noexcept {
    if (end_turn(state) && state->orphan != nullptr) {
        stop_unread(state);
    }
}

const Batch* EngineState::collect(std::size_t limit) {
    if (!prepare_full_turn(*this)) {
        return nullptr;
    }
    if (is_dedicated()) {
        conversation->begin_poll(limit);
    } else {
        begin_inline<true>(*this, pace.limit(limit));
    }
    Batch& collected = owners_batch();
    if (collected.items().empty()) {
        end_turn(this);
        return &collected;
    }
    collected.phase = Batch::Phase::collected;
    if (!is_dedicated()) {
        worker->send_before_handling(now);
        close_inline(*this);
    }
    if (waiter != nullptr) {
        waiter->after_poll();
    }
    return &collected;
}

void EngineState::confirm() {
    if (Batch& collected = owners_batch(); collected.phase == Batch::Phase::collected) {
        collected.next = collected.end;
        pace_after_batch();
        finish_collected(*this);
    }
}

void EngineState::put_back_collected() {
    if (owners_batch().phase == Batch::Phase::collected) {
        finish_collected(*this);
    }
}

void EngineState::pace_after_batch() {
    if (const std::size_t count = batch.items().size(); count >= BatchPace::kLeast) {
        pace.on_batch(count, clock.now() - turn_began, protocol::Duration::ns(config.suspect_after_ns));
    }
}

}  // namespace bowline::detail
