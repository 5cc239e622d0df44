#include "engine/api/handover.hpp"

#include <atomic>

#include "engine/api/ownership.hpp"

namespace bowline::detail {

namespace {

/// nullptr unless the owner's thread is the worker, and so has to be known to the device.
engine::Workers* inline_worker_of(EngineState& engine) {
    return !engine.stop.is_done() && engine.runtime->workers->dedicated() == nullptr ? engine.runtime->workers.get()
                                                                                     : nullptr;
}

}  // namespace

void Handover::detach() {
    if (!engine_.stop.is_done()) {
        confirm(engine_);
    }
    engine_.owners_end.cancel();
    owners_end_.reset();
    leave();
}

bool Handover::attach() {
    const void* nobody = ended_thread_token();
    if (!engine_.owner.shared_thread().compare_exchange_strong(nobody, nullptr)) {
        return false;
    }
    // These two wait for an owner that is just ending.
    engine_.owners_end.cancel();
    owners_end_.reset();
    try {
        owners_end_.emplace([this] { leave(); });
        if (engine::Workers* const worker = inline_worker_of(engine_)) {
            worker->end();  // in case the first owner has ended without detaching
            worker->start();
        }
    } catch (...) {
        engine_.owner.shared_thread().store(ended_thread_token());
        throw;
    }
    owners_end_->watch_this_thread();
    give_to(thread_token());
    return true;
}

void Handover::give_to(const void* thread) {
    Owner& owner = engine_.owner;
    owner.shared_thread().store(thread);
    engine_.peers.for_attached(
        [&](PeerState& peer) { thread != nullptr ? peer.thread.store(thread) : peer.on_thread_end(thread_token()); });
    if (!engine_.stop.is_done() && owner.batch.phase == Batch::Phase::idle) {
        owner.senders.follow({});  // they must know on which thread they may not sleep
    }
}

/// Until the last step the engine has neither an owner nor the token that attach() looks for.
void Handover::leave() {
    if (engine::Workers* const worker = inline_worker_of(engine_)) {
        worker->end();
    }
    give_to(nullptr);
    engine_.owner.shared_thread().store(ended_thread_token());
}

}  // namespace bowline::detail
