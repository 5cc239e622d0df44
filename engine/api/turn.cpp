// The owner's poll: what happens before and after its handler is called.
#include <algorithm>
#include <cstddef>

#include "engine/state.hpp"
#include "engine/topics/topics.hpp"
#include "os/wall_clock.hpp"

namespace bowline::detail {

namespace {

[[gnu::always_inline]] inline Turn* begin_poll(engine::Poller& poller, std::size_t limit) {
    return poller.choose([&](auto path) { return decltype(path)::begin_poll(poller, limit); });
}

[[gnu::always_inline]] inline void end_poll(engine::Poller& poller) {
    poller.choose([&](auto path) { decltype(path)::end_poll(poller); });
}

/// What a poll needs beyond the worker; see Owner::polls_plainly(). False if the caller may not poll.
[[gnu::always_inline]] inline bool prepare_full_turn(EngineState& engine) {
    Owner& owner = engine.owner;
    if (!owner.is_caller() || engine.stop.is_done() || owner.batch.is_in_handler()) {
        return false;
    }
    if (owner.batch.phase == Batch::Phase::collected) {
        confirm(engine);
    }
    if (owner.waiter != nullptr) {
        owner.waiter->before_poll();
    }
    if (engine.stop.stage <= StopState::Stage::draining) {
        engine.answers.feed(*owner.poller);
        if (!owner.senders.empty()) {
            owner.senders.feed();
        }
    }
    return true;
}

/// Whether the owner's polls would be plain if the engine had no topics.
[[gnu::always_inline]] inline bool needs_only_topics(const EngineState& engine) {
    const Owner& owner = engine.owner;
    if (owner.needs_full_polls.load(std::memory_order_relaxed)) [[unlikely]] {
        return false;
    }
    BOWLINE_DCHECK(!owner.expires && owner.waiter == nullptr && owner.senders.empty() && !engine.stop.has_begun());
    return true;
}

[[gnu::flatten, gnu::noinline]] Turn* add_topic_items(EngineState& engine, std::size_t limit, engine::Topics& topics) {
    topics.add_items(engine.owner.batch, limit);
    return &engine.owner.batch;
}

/// Fills the owner's batch.
[[gnu::always_inline]] inline Turn* read_turn(EngineState& engine, std::size_t limit, engine::Topics* topics) {
    if (topics == nullptr) {
        return begin_poll(*engine.owner.poller, limit);
    }
    topics->before_poll();
    begin_poll(*engine.owner.poller, topics->share_of_peers(limit));
    return add_topic_items(engine, limit, *topics);
}

/// The same for collect().
[[gnu::always_inline]] inline void read_collected(EngineState& engine, std::size_t limit, engine::Topics* topics) {
    if (topics == nullptr) {
        return engine.owner.poller->collect(limit);
    }
    engine.owner.poller->collect(topics->share_of_peers(limit));
    topics->add_items(engine.owner.batch, limit);
}

/// Calls `read`, and then notes the time for Message::arrival_time(). Topics read nothing while items are waiting, and
/// those keep the time of the poll that has read them.
template <typename Read>
void read_and_note_time(EngineState& engine, engine::Topics* topics, Read read) {
    const auto has_topic_items = [topics] { return topics != nullptr && topics->manager().has_items(); };
    const bool were_waiting = has_topic_items();
    read();
    if (!engine.owner.batch.items().empty() || has_topic_items()) {
        engine.polled_ns = os::unix_time_ns();
        engine.topics_read_ns = were_waiting ? engine.topics_read_ns : engine.polled_ns;
    }
}

/// See Owner::needs_slow_polls.
[[gnu::noinline]] Turn* begin_slow_turn(EngineState& engine, std::size_t limit, engine::Topics* topics) {
    Turn* turn = nullptr;
    read_and_note_time(engine, topics, [&] { turn = read_turn(engine, engine.stop.is_unread ? 0 : limit, topics); });
    return turn;
}

[[gnu::noinline]] void collect_slowly(EngineState& engine, std::size_t limit, engine::Topics* topics) {
    read_and_note_time(engine, topics, [&] { read_collected(engine, limit, topics); });
}

[[gnu::flatten, gnu::noinline]] Turn* begin_full_turn(EngineState& engine, std::size_t limit, engine::Topics* topics) {
    if (!prepare_full_turn(engine)) {
        return nullptr;
    }
    return engine.owner.needs_slow_polls ? begin_slow_turn(engine, limit, topics) : read_turn(engine, limit, topics);
}

/// Runs `end_peers` on a batch that has only their items. Their replies leave before anything of the topics.
template <typename EndPeers>
void end_batch(Batch& batch, engine::Topics& topics, EndPeers end_peers) {
    const std::size_t had = topics.take_back(batch);
    end_peers();
    topics.end_poll(had);
}

void follow_senders(Owner& owner) {
    if (!owner.senders.empty()) {
        owner.senders.follow(owner.batch.handed_out());
    }
}

/// This is compiled twice, so that an engine without topics saves no registers for them.
template <bool kHasTopics>
[[gnu::flatten, gnu::noinline]] bool end_full_turn(EngineState& engine, engine::Topics* topics) {
    Owner& owner = engine.owner;
    if (!owner.is_caller()) {
        return false;  // the handler has forked
    }
    if (owner.expires) {
        owner.poller->now = engine.clock.now();  // a reply ages while the handler goes on
    }
    if constexpr (kHasTopics) {
        topics->send_answers();
        end_batch(owner.batch, *topics, [&] { end_poll(*owner.poller); });
        if (needs_only_topics(engine)) [[likely]] {
            return false;
        }
    } else {
        end_poll(*owner.poller);
    }
    follow_senders(owner);
    if (owner.waiter != nullptr) {
        owner.waiter->after_poll();
    }
    return engine.stop.has_begun();
}

/// begin_full_turn() for the usual poll of an engine with topics. One that finds nothing may end here.
[[gnu::flatten, gnu::noinline, gnu::hot]] Turn* begin_topics_turn(EngineState& engine, std::size_t limit,
                                                                  engine::Topics& topics) {
    Owner& owner = engine.owner;
    if (!owner.is_caller() || !needs_only_topics(engine) || owner.batch.phase != Batch::Phase::idle || limit == 0)
        [[unlikely]] {
        return begin_full_turn(engine, limit, &topics);
    }
    engine::Poller& poller = *owner.poller;
    topics.before_poll();
    begin_poll(poller, topics.share_of_peers(limit));
    if (!owner.batch.items().empty() || !topics.add_lone_message(owner.batch)) {
        return add_topic_items(engine, limit, topics);
    }
    if (!owner.batch.items().empty()) {
        return &owner.batch;
    }
    end_poll(poller);
    topics.manager().subscribing().shared_logs.prefetch_awaited();
    return nullptr;
}

/// end_full_turn() for a poll that has had one message of a shared log, and nothing else. It saves fewer registers.
[[gnu::flatten, gnu::noinline]] bool end_lone_turn(EngineState& engine, engine::Topics& topics) {
    Owner& owner = engine.owner;
    if (!owner.is_caller() || !needs_only_topics(engine)) [[unlikely]] {
        return end_full_turn<true>(engine, &topics);
    }
    topics.send_answers();
    end_batch(owner.batch, topics, [&] { end_poll(*owner.poller); });
    return false;
}

/// Ends a batch that was collected, of which the program has had the items before `next`.
void finish_collected(EngineState& engine) {
    if (engine::Topics* const topics = engine.topics.get()) {
        end_batch(engine.owner.batch, *topics, [&] { engine.owner.poller->finish_collected(); });
    } else {
        engine.owner.poller->finish_collected();
    }
    follow_senders(engine.owner);
}

}  // namespace

[[gnu::hot]] Turn* begin_turn(EngineState* state, std::size_t limit) {
    if (state == nullptr) [[unlikely]] {
        return nullptr;
    }
    if (!state->owner.polls_plainly() || state->owner.batch.phase != Batch::Phase::idle) [[unlikely]] {
        engine::Topics* const topics = state->topics.get();
        return topics != nullptr ? begin_topics_turn(*state, limit, *topics) : begin_full_turn(*state, limit, nullptr);
    }
    return begin_poll(*state->owner.poller, limit);
}

/// Control asks the worker for a heartbeat when a peer has not heard from it for that long, so the peer still does well
/// before it would suspect this node.
bool is_overdue(const Turn* turn) {
    Batch& batch = *static_cast<Batch*>(const_cast<Turn*>(turn));  // NOLINT(*-static-cast-downcast): all are
    return batch.take_break() || (batch.engine->clock.now() - batch.began).ns() > batch.engine->config.heartbeat_ns / 4;
}

[[gnu::hot]] bool end_turn(EngineState* state) {
    if (!state->owner.polls_plainly()) [[unlikely]] {
        engine::Topics* const topics = state->topics.get();
        if (topics == nullptr) {
            return end_full_turn<false>(*state, nullptr);
        }
        return topics->manager().subscribing().shared_logs.has_lone() ? end_lone_turn(*state, *topics)
                                                                      : end_full_turn<true>(*state, topics);
    }
    end_poll(*state->owner.poller);
    return false;
}

void break_turn(EngineState* state) noexcept {
    state->owner.batch.take_break();
    if (end_turn(state) && state->stop.orphan != nullptr) {
        stop_unread(state);
    }
}

const Batch* collect(EngineState& engine, std::size_t limit) {
    if (!prepare_full_turn(engine)) {
        return nullptr;
    }
    Owner& owner = engine.owner;
    engine::Topics* const topics = engine.topics.get();
    limit = std::min(owner.pace.limit(limit), owner.batch.most());
    owner.needs_slow_polls ? collect_slowly(engine, limit, topics) : read_collected(engine, limit, topics);
    if (owner.batch.items().empty()) {
        end_turn(&engine);
        return &owner.batch;
    }
    owner.batch.phase = Batch::Phase::collected;
    owner.poller->after_collecting();
    if (topics != nullptr) {
        topics->serve();
    }
    if (owner.waiter != nullptr) {
        owner.waiter->after_poll();
    }
    return &owner.batch;
}

[[gnu::noinline]] void confirm(EngineState& engine) {
    if (Batch& collected = engine.owner.batch; collected.phase == Batch::Phase::collected) {
        collected.next = collected.end;
        pace_after_batch(engine);
        finish_collected(engine);
    }
}

std::size_t put_back_collected(EngineState& engine, std::size_t had) {
    if (engine.owner.batch.phase != Batch::Phase::collected) {
        return 0;
    }
    const std::size_t rest = engine.owner.batch.hand_out_first(had);
    finish_collected(engine);
    return rest;
}

void pace_after_batch(EngineState& engine) {
    const Batch& batch = engine.owner.batch;
    if (const std::size_t count = batch.items().size(); count >= BatchPace::kLeast && !batch.began.is_never()) {
        engine.owner.pace.on_batch(count, engine.clock.now() - batch.began,
                                   protocol::Duration::ns(engine.config.suspect_after_ns));
    }
}

}  // namespace bowline::detail
