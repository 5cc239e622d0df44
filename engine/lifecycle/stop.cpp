// What poll/stop.hpp needs of the engine, and the end of the engine's threads.
#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <mutex>
#include <vector>

#include <fmt/format.h>
#include <spdlog/logger.h>

#include "engine/journal/journal_threads.hpp"
#include "engine/observe/log.hpp"
#include "engine/simulation/simulated_machine.hpp"
#include "engine/state.hpp"
#include "engine/topics/topics.hpp"
#include "protocol/printable.hpp"

namespace bowline::detail {

namespace {

/// The engines whose stops wait for the end of a poll.
class DeferredStops {
public:
    static DeferredStops& of_process() {
        static auto* const stops = [] {  // never destroyed: it is needed at exit
            static_cast<void>(std::atexit([] { of_process().finish_own(); }));
            return new DeferredStops;
        }();
        return *stops;
    }
    void add(EngineState& engine) {
        const std::lock_guard lock(mutex_);
        engines_.push_back(&engine);
    }
    void remove(EngineState& engine) {
        const std::lock_guard lock(mutex_);
        std::erase(engines_, &engine);
    }

private:
    EngineState* own_engine() {
        const std::lock_guard lock(mutex_);
        const auto own = std::ranges::find_if(engines_, [](const EngineState* it) { return it->owner.is_caller(); });
        return own != engines_.end() ? *own : nullptr;
    }
    /// A handler that calls exit() never returns to its poll.
    void finish_own() {
        while (EngineState* const engine = is_inherited() ? nullptr : own_engine()) {
            remove(*engine);
            if (engine->owner.batch.is_in_handler()) {
                engine->owner.batch.released.frame = nullptr;
                end_turn(engine);
            }
            stop_unread(engine);
        }
    }

    std::mutex mutex_;
    std::vector<EngineState*> engines_;
};

/// See polling::Stop::advance().
struct StoppingEngine {
    [[nodiscard]] engine::Workers& workers() const { return *engine.runtime->workers; }
    /// Returns whether nothing is left outside the workers.
    [[nodiscard]] bool drain(bool is_late) const {
        engine::Topics* const topics = engine.topics.get();
        if (topics != nullptr) {
            topics->unpolled.end();
        }
        return (topics == nullptr ||
                ((is_late || engine.owner.senders.has_fed_topics()) && topics->poll.drain(engine.stop.is_unread))) &&
               engine.answers.drained() && engine.owner.senders.drained();
    }
    [[nodiscard]] bool has_senders() const { return !engine.owner.senders.empty(); }
    void give_up_submissions() const {
        if (engine::Topics* const topics = engine.topics.get()) {
            topics->replica_calls().give_up_submissions();
        }
    }
    [[nodiscard]] bool has_unread() const { return engine.owner.poller->has_unread(); }
    /// A peer group that nobody polls, or that this thread does, is not waited for.
    [[nodiscard]] bool other_threads_have_unread() const {
        bool any = false;
        engine.peers.for_attached([&](const PeerState& peer) {
            const void* const thread = peer.thread.load(std::memory_order_acquire);
            const dataplane::ReceiveRing& ring = engine.owner.poller->stream_of(peer.index).ring;
            any = any || (thread != nullptr && thread != ended_thread_token() && thread != engine.owner.thread &&
                          ring.consumed() != ring.readable());
        });
        return any;
    }
    void begin_farewell() const {
        engine.owner.poller->begin_stop();
        engine.control->begin_stop();
    }
    [[nodiscard]] bool has_said_farewell() const { return engine.control->farewell_said(); }

    EngineState& engine;
};

void log_report(const EngineState& engine, const Event& report) {
    const bool is_certain = report.certainty == Certainty::undelivered;
    // Without a handler the stop does not wait for the peer's application, which is most likely just behind.
    engine.logger->log(is_certain || engine.stop.has_lingered() ? spdlog::level::warn : spdlog::level::info,
                       fmt::format("the engine has stopped without a handler; messages {} to {} for '{}' {}",
                                   report.first, report.last, protocol::printable(report.peer.name()),
                                   is_certain ? "were not delivered" : "may not have been delivered"));
}

void drain_reports(EngineState& engine) {
    if (!std::exchange(engine.stop.is_unread, false)) {
        return;
    }
    // The peers have been told where the application stopped, and nothing is sent any more, so reading on is harmless.
    const Batch& batch = engine.owner.batch;
    while (engine.owner.poller->has_unread()) {
        engine.owner.poller->read_leftovers();
        engine.owner.senders.follow(batch.items());
        for (const Item& item : batch.items()) {
            if (item.number == 0 && item.event().kind == Event::Kind::undelivered) {
                log_report(engine, item.event());
            }
        }
    }
}

}  // namespace

bool begin_stop(EngineState* state, std::chrono::nanoseconds linger) {
    if (state == nullptr || !state->owner.is_caller() || state->stop.is_done()) {
        return false;
    }
    if (!state->stop.has_begun()) {
        state->stop.begin(state->clock.now(), protocol::Duration::ns(linger.count()));
        state->owner.sends.turn_on_for_good();
        state->owner.batch.reasons.set(polling::Reason::stop);
        if (state->owner.batch.is_in_handler()) {
            state->stop.is_deferred = state->stop.was_deferred = true;
            DeferredStops::of_process().add(*state);
        }
    }
    return !state->owner.batch.is_in_handler();
}

bool step_stop(EngineState* state) {
    if (is_inherited()) {
        return true;  // the handler has forked during stop()
    }
    state->stop.is_deferred = false;
    if (!state->stop.is_unread) {
        confirm(*state);
    }
    if (!state->stop.is_done()) {
        state->stop.advance(StoppingEngine{*state}, state->clock.now());
    }
    if (!state->stop.is_done()) {
        return false;
    }
    const std::shared_ptr<EngineState> last_owner = std::move(state->stop.orphan);
    end_threads(*state);
    // Otherwise other threads are still reading, and the destructor runs after the last one.
    if (state->open_peer_groups.load(std::memory_order_acquire) == 0) {
        state->holds.close();
        state->runtime.reset();
    }
    return true;
}

void stop_unread(EngineState* engine, std::chrono::nanoseconds linger) {
    if (engine == nullptr || !engine->owner.is_caller()) {
        return;
    }
    engine->stop.is_unread = true;
    engine->owner.batch.reasons.set(polling::Reason::unread);
    if (begin_stop(engine, linger)) {
        const Batch& batch = engine->owner.batch;
        engine->stop.is_in_doubt =
            batch.phase == Batch::Phase::collected &&
            std::ranges::any_of(batch.items(), [](const Item& item) { return item.number != 0; });
        put_back_collected(*engine);
        const auto nothing_comes = [](const Message& /*message*/) {};
        run_stop(engine, nothing_comes);
    }
}

void notice_throw(EngineState* engine, const void* frame) {
    if (engine != nullptr && engine->owner.is_caller() && engine->owner.batch.released.has_left(frame, false)) {
        recover_from_throw(*engine);
    }
}

void end_threads(EngineState& engine) {
    engine.stop.end();
    engine.owner.sends.turn_on_for_good();
    engine.owner.batch.reasons.set(polling::Reason::stop);
    if (engine.stop.threads_have_ended) {
        return;
    }
    { const std::lock_guard after_any_reload(engine.reloading.mutex); }
    if (engine.stop.was_deferred) {
        DeferredStops::of_process().remove(engine);
    }
    if (engine.runtime->workers != nullptr) {
        engine.runtime->workers->end();
    }
    engine.runtime->ingest_threads.reset();
    if (engine::Topics* const topics = engine.topics.get()) {
        topics->replicas.end();
    }
    if (engine.journal != nullptr) {
        engine.journal->close();
    }
    if (engine::Topics* const topics = engine.topics.get()) {
        topics->page_thread.end();  // before the mesh goes
    }
    if (engine.control != nullptr) {
        engine.control->join();
    }
    if (engine.runtime->discovery != nullptr) {
        engine.runtime->discovery->session().stop();
    }
    engine.roster.slots().set_prepare({});  // a name can still be looked up when the workers are gone
    engine.services.reset();
    engine.capture.detach();
    drain_reports(engine);
    engine.answers.end();
    engine.owner.senders.end();
    if (engine.owner.waiter != nullptr) {
        engine.owner.waiter->close();
    }
    if (engine.logger != nullptr) {
        engine::end_log_callback(*engine.logger);
    }
    if (engine.machine() != nullptr) {
        engine.machine()->on_stopped();
    }
    engine.stop.threads_have_ended.store(true, std::memory_order_release);
}

}  // namespace bowline::detail
