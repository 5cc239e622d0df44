// The owner's poll: what poll/poll.hpp needs of the engine, and the exported steps that programs call.

#include <cstddef>

#include "engine/api/peer_slots.hpp"
#include "engine/state.hpp"
#include "engine/topics/topics.hpp"
#include "os/wall_clock.hpp"
#include "poll/poll.hpp"

namespace bowline::detail {
namespace {

/// See polling::Poll and polling::Hooks.
struct OwnerThread {
    using Turn = detail::Turn;
    static constexpr bool kMayHaveTopics = true;

    [[nodiscard]] Batch& batch() const { return state->owner.batch; }
    [[nodiscard]] engine::TopicsPoller& topics() const { return state->topics.get()->poll; }
    [[nodiscard]] engine::Poller& peers() const { return *state->owner.poller; }
    [[nodiscard]] bool is_caller() const { return state->owner.is_caller(); }
    [[nodiscard]] bool enter() const { return is_caller() && !state->stop.is_done(); }
    [[gnu::always_inline]] Turn* begin_peers(std::size_t limit) const {
        return peers().choose([&](auto path) { return decltype(path)::begin_poll(peers(), limit); });
    }
    void collect_peers(std::size_t limit) const { peers().collect(limit); }
    [[gnu::always_inline]] void end_peers() const {
        peers().choose([&](auto path) { decltype(path)::end_poll(peers()); });
    }

    void after_waiting() const { state->owner.waiter->before_poll(); }
    void before_waiting() const { state->owner.waiter->after_poll(); }
    [[nodiscard]] bool feed_answers() const { return state->stop.sends_accepted() && state->answers.feed(peers()); }
    [[nodiscard]] bool feed_senders() const {
        if (state->stop.sends_accepted()) {
            state->owner.senders.feed();
        }
        return !state->owner.senders.empty();
    }
    void follow_senders() const { state->owner.senders.follow(batch().handed_out()); }
    void free_slots() const { detail::free_slots(*state); }
    void on_polled_again() const {
        if (engine::Topics* const all = state->topics.get()) {
            all->unpolled.end();
        }
    }
    void check_ages() const {
        peers().choose([&](auto path) { decltype(path)::check_ages(peers()); });
    }
    void note_arrival(bool are_new) const {
        state->polled_ns = os::unix_time_ns();
        state->topics_read_ns = are_new ? state->polled_ns : state->topics_read_ns;
    }
    void on_confirmed() const { pace_after_batch(*state); }

    EngineState* state;
};

using OwnersPoll = polling::Poll<OwnerThread>;

}  // namespace

[[gnu::hot]] Turn* begin_turn(EngineState* state, std::size_t limit) {
    if (state == nullptr) [[unlikely]] {
        return nullptr;
    }
    return OwnersPoll::begin({state}, limit);
}

/// Control asks the worker for a heartbeat when a peer has not heard from it for that long, so the peer still does well
/// before it would suspect this node.
bool is_overdue(const Turn* turn) {
    Batch& batch = *static_cast<Batch*>(const_cast<Turn*>(turn));  // NOLINT(*-static-cast-downcast): all are
    return batch.take_break() || (batch.engine->clock.now() - batch.began).ns() > batch.engine->config.heartbeat_ns / 4;
}

[[gnu::hot]] bool end_turn(EngineState* state) { return OwnersPoll::end({state}); }

void break_turn(EngineState* state) noexcept {
    state->owner.batch.take_break();
    if (end_turn(state) && state->stop.orphan != nullptr) {
        stop_unread(state);
    }
}

const Batch* collect(EngineState& engine, std::size_t limit) {
    if (!OwnerThread{&engine}.enter()) {
        return nullptr;
    }
    confirm(engine);  // which may change the pace
    return OwnersPoll::collect({&engine}, engine.owner.pace.limit(limit)) ? &engine.owner.batch : nullptr;
}

[[gnu::cold]] bool poll_for_send(EngineState& engine) { return OwnersPoll::poll_for_send({&engine}); }

void confirm(EngineState& engine) { OwnersPoll::confirm({&engine}); }

std::size_t put_back_collected(EngineState& engine, std::size_t had) {
    return OwnersPoll::put_back_collected({&engine}, had);
}

[[gnu::noinline]] void pace_after_batch(EngineState& engine) {
    const Batch& batch = engine.owner.batch;
    if (const std::size_t count = batch.items().size(); count >= BatchPace::kLeast && !batch.began.is_never()) {
        engine.owner.pace.on_batch(count, engine.clock.now() - batch.began,
                                   protocol::Duration::ns(engine.config.suspect_after_ns));
    }
}

}  // namespace bowline::detail
