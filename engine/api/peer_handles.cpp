#include "engine/api/peer_handles.hpp"

#include <utility>

#include "engine/state.hpp"

namespace bowline::detail {

PeerHandles::PeerHandles(EngineState& engine)
    : engine_(engine), by_slot_(engine.roster.capacity() + 1), first_(std::make_unique<PeerState[]>(by_slot_.size())) {
    for (std::size_t slot = 0; slot < by_slot_.size(); ++slot) {
        PeerState& peer = first_[slot];
        by_slot_[slot] = &peer;
        peer.engine = &engine;
        peer.thread.store(thread_token(), std::memory_order_relaxed);
        peer.index = static_cast<dataplane::PeerIndex>(slot);
        if (slot < engine.roster.size()) {
            on_bound(peer.index, engine.roster.slots().name(slot));
        }
    }
    by_slot_.back()->name = &engine.config.name;
}

void PeerHandles::on_bound(dataplane::PeerIndex slot, engine::PeerName& name) {
    const std::lock_guard lock(mutex_);
    if (name.handle != nullptr) {
        engine_.channels.activity[slot].saved_streams.store(&name.saved->streams, std::memory_order_release);
    } else {
        name.handle = by_slot_[slot]->name == nullptr ? by_slot_[slot] : &make_detached();
        name.handle->name = &name.text;
    }
    if (name.handle->is_detached) {
        std::atomic_ref(by_slot_[slot]).store(name.handle, std::memory_order_release);
        name.handle->next_index = slot;
    }
}

PeerState& PeerHandles::make_detached() {
    if (later_count_ == later_.size() * kBlock) {
        later_.push_back(std::make_unique<PeerState[]>(kBlock));
    }
    PeerState& peer = later_.back()[later_count_ % kBlock];
    peer.engine = &engine_;
    peer.poller = by_slot_.back()->poller;
    peer.is_detached = true;
    if (adopt_) {
        adopt_(peer);
    }
    ++later_count_;
    return peer;
}

void PeerHandles::follow(std::function<void(PeerState&)> adopt) {
    const std::lock_guard lock(mutex_);
    for (std::size_t i = 0; i < by_slot_.size(); ++i) {
        adopt(first_[i]);
    }
    for (std::size_t i = 0; i < later_count_; ++i) {
        adopt(later_[i / kBlock][i % kBlock]);
    }
    adopt_ = std::move(adopt);
}

}  // namespace bowline::detail
