#include "sim/slot_rotation.hpp"

#include <utility>

#include "sim/topics/topic_end.hpp"

namespace bowline::sim {

bool SlotRotation::attempt() const {
    using dataplane::PeerIndex;
    if (poller.batch.phase != polling::Phase::idle) {
        return false;
    }
    poller.end_glances();
    auto slots = poller.its_worker().slots();
    std::vector<PeerIndex> removed;
    bool are_drained = true;
    for (PeerIndex slot = 0; slot < peers.size(); ++slot) {
        if (!controller.address_of(slot)) {
            removed.push_back(slot);
            if (host != nullptr) {
                host->hang_up(slot);
            }
            const std::uint64_t forgotten = poller.its_worker().counters().forgotten_dirty;
            are_drained = controller.has_departed(slot) && slots.drain(slot) &&
                          (topics == nullptr || topics->release_peer(slot)) && are_drained;
            if (poller.its_worker().counters().forgotten_dirty != forgotten) {  // it was inside a long message
                oracle.on_forget(node, application.node_of(slot));
            }
        }
    }
    if (!are_drained) {
        return false;
    }
    std::vector<std::pair<dataplane::SavedStreams, protocol::Handshake::History>> saved(removed.size());
    for (std::size_t i = 0; i < removed.size(); ++i) {
        const bool is_vacant = slots.vacate(removed[i], saved[i].first);
        BOWLINE_CHECK(is_vacant);
        saved[i].second = controller.handshake(removed[i]).history();
    }
    for (std::size_t i = 1; i < removed.size(); ++i) {
        std::swap(saved[i - 1], saved[i]);
        std::swap(peers[removed[i - 1]], peers[removed[i]]);
        application.swap_slots(removed[i - 1], removed[i]);
    }
    for (std::size_t i = 0; i < removed.size(); ++i) {
        controller.reserve_peer(removed[i], peers[removed[i]].name, saved[i].second);
        poller.its_worker().peer(removed[i]).activity->saved_streams = &saved[i].first;
        slots.restore(removed[i]);
    }
    return true;
}

}  // namespace bowline::sim
