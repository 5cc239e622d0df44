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

    [[nodiscard]] Batch& batch() const { return owner->batch; }
    [[nodiscard]] engine::TopicsPoller& topics() const { return *owner->topics; }
    [[nodiscard]] engine::Poller& peers() const { return *owner->poller; }
    [[nodiscard]] bool is_caller() const { return owner->is_caller(); }
    [[nodiscard]] bool enter() const { return is_caller() && !owner->state->stop.is_done(); }
    [[gnu::always_inline]] Turn* begin_peers(std::size_t limit) const {
        return peers().choose([&](auto path) { return decltype(path)::begin_poll(peers(), limit); });
    }
    void collect_peers(std::size_t limit) const { peers().collect(limit); }
    [[gnu::always_inline]] void end_peers() const {
        peers().choose([&](auto path) { decltype(path)::end_poll(peers()); });
    }

    void after_waiting() const { owner->waiter->before_poll(); }
    void before_waiting() const { owner->waiter->after_poll(); }
    [[nodiscard]] bool feed_answers() const {
        return owner->state->stop.sends_accepted() && owner->state->answers.feed(peers());
    }
    [[nodiscard]] bool feed_senders() const {
        if (owner->state->stop.sends_accepted()) {
            owner->senders.feed();
        }
        return !owner->senders.empty();
    }
    void follow_senders() const { owner->senders.follow(batch().handed_out()); }
    void free_slots() const { detail::free_slots(*owner->state); }
    void on_polled_again() const {
        if (engine::Topics* const all = owner->state->topics.get()) {
            all->unpolled.end();
        }
    }
    void check_ages() const {
        peers().choose([&](auto path) { decltype(path)::check_ages(peers()); });
    }
    void note_arrival(bool are_new) const {
        owner->state->polled_ns = os::unix_time_ns();
        owner->state->topics_read_ns = are_new ? owner->state->polled_ns : owner->state->topics_read_ns;
    }
    void on_confirmed() const { pace_after_batch(*owner->state); }

    Owner* owner;
};

using OwnersPoll = polling::Poll<OwnerThread>;

}  // namespace

[[gnu::hot]] Turn* begin_turn(EngineState* state, std::size_t limit) {
    if (state == nullptr) [[unlikely]] {
        return nullptr;
    }
    return OwnersPoll::begin({&state->owner}, limit);
}

/// Control asks the worker for a heartbeat when a peer has not heard from it for that long, so the peer still does well
/// before it would suspect this node.
bool is_overdue(const Turn* turn) {
    Batch& batch = *static_cast<Batch*>(const_cast<Turn*>(turn));  // NOLINT(*-static-cast-downcast): all are
    return batch.take_break() || (batch.engine->clock.now() - batch.began).ns() > batch.engine->config.heartbeat_ns / 4;
}

[[gnu::hot]] bool end_turn(EngineState* state) { return OwnersPoll::end({&state->owner}); }

[[gnu::hot]] Turn* begin_dry_turn(Owner& owner) {
    // A real poll with further reasons runs other code. To follow it there, the dry one gets a reason without effect.
    constexpr polling::Reason kAny = polling::Reason::stop;
    const polling::Reasons& real = owner.state->owner.batch.reasons;
    if (const bool has_further = real.any() && !real.has_only(polling::Reason::topics);
        has_further != owner.batch.reasons.has(kAny)) {
        has_further ? owner.batch.reasons.set(kAny) : owner.batch.reasons.clear(kAny);
    }
    return OwnersPoll::begin({&owner}, owner.batch.most());
}

[[gnu::hot]] void end_dry_turn(Owner& owner) { OwnersPoll::end({&owner}); }

void break_turn(EngineState* state) noexcept {
    state->owner.batch.take_break();
    if (end_turn(state) && state->stop.orphan != nullptr) {
        stop_unread(state);
    }
}

const Batch* collect(EngineState& engine, std::size_t limit) {
    if (!OwnerThread{&engine.owner}.enter()) {
        return nullptr;
    }
    confirm(engine);  // which may change the pace
    return OwnersPoll::collect({&engine.owner}, engine.owner.pace.limit(limit)) ? &engine.owner.batch : nullptr;
}

[[gnu::cold]] bool poll_for_send(EngineState& engine) { return OwnersPoll::poll_for_send({&engine.owner}); }

void confirm(EngineState& engine) { OwnersPoll::confirm({&engine.owner}); }

std::size_t put_back_collected(EngineState& engine, std::size_t had) {
    return OwnersPoll::put_back_collected({&engine.owner}, had);
}

[[gnu::noinline]] void pace_after_batch(EngineState& engine) {
    const Batch& batch = engine.owner.batch;
    if (const std::size_t count = batch.items().size(); count >= BatchPace::kLeast && !batch.began.is_never()) {
        engine.owner.pace.on_batch(count, engine.clock.now() - batch.began,
                                   protocol::Duration::ns(engine.config.suspect_after_ns));
    }
}

}  // namespace bowline::detail
