#include "engine/api/peer_slots.hpp"

#include <new>

#include "engine/state.hpp"
#include "engine/topics/topics.hpp"
#include "os/memory_limit.hpp"

namespace bowline::detail {

namespace {

bool vacate_slot(EngineState& engine, dataplane::PeerIndex slot, engine::PeerName& name) try {
    PeerState& peer = *name.handle;
    if (!enter_slot(peer) || peer.poller != engine.owner.poller || engine.owner.senders.send_to(peer) ||
        engine.answers.are_kept_for(peer)) {
        return false;
    }
    engine::Workers& workers = *engine.runtime->workers;
    engine::Topics* const topics = engine.topics.get();
    if (!workers.drain_slot(slot) || (topics != nullptr && !topics->manager.release_peer(slot)) ||
        !workers.vacate_slot(slot, name.saved->streams)) {
        return false;
    }
    peer.thread = nullptr;
    peer.is_detached = true;
    if (peer.incarnation != 0) {
        engine.handles.has_met_former_peer = true;
    }
    return true;
} catch (const std::bad_alloc&) {
    return false;
}

}  // namespace

bool is_detached_for_caller(const PeerState& peer) {
    return peer.is_detached && peer.engine->owner.shared_thread().load() == thread_token();
}

bool try_attach(PeerState& peer) {
    EngineState& engine = *peer.engine;
    if (!is_detached_for_caller(peer) || peer.next_index == dataplane::kNoPeer || engine.stop.is_done()) {
        return false;
    }
    peer.index = peer.next_index.exchange(dataplane::kNoPeer);
    if (engine.channels.activity[peer.index].saved_streams.load(std::memory_order_acquire) != nullptr) {
        engine.runtime->workers->restore_slot(peer.index);
    }
    peer.is_detached = false;
    peer.thread = thread_token();
    return true;
}

SendStatus status_without_slot(const PeerState& peer) {
    if (!is_detached_for_caller(peer)) {
        return not_owner_status();
    }
    return peer.engine->stop.has_begun() ? SendStatus::closed : SendStatus::excluded;
}

Result<void> ensure_slot(PeerState& peer) try {
    if (!is_detached_for_caller(peer)) {
        return {};
    }
    BOWLINE_TRY(peer.engine->check_running());
    engine::Roster& roster = peer.engine->roster;
    return roster.reserve(*peer.name) && try_attach(peer) ? Result<void>() : roster.no_room_for(*peer.name);
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

void free_slots(EngineState& engine) {
    constexpr std::size_t kFreedPerPoll = 4;  // so that no message waits for hundreds
    engine::SlotTable& slots = engine.roster.slots();
    const protocol::Time now = engine.clock.now();
    std::size_t freed = 0;
    for (dataplane::PeerIndex slot = 0; slot < slots.size() && !engine.stop.has_begun(); ++slot) {
        if (slots.try_free(slot, now, [&](engine::PeerName& name) { return vacate_slot(engine, slot, name); }) &&
            ++freed == kFreedPerPoll) {
            return engine.owner.batch.reasons.set(polling::Reason::slots);
        }
    }
}

}  // namespace bowline::detail
