#include "dataplane/topics/shared_state.hpp"

#include <utility>

#include "dataplane/topics/scheduler.hpp"

namespace bowline::dataplane::topics {

bool SharedState::reserve_mailbox(PeerIndex peer) {
    if (owned_[peer] != nullptr) {
        return true;
    }
    std::unique_ptr<Mailbox> mailbox = std::make_unique<Mailbox>(worker_bytes);
    if (!mailbox->has_memory() || (multicast_context != nullptr && !multicast_context->open_peer(peer))) {
        return false;
    }
    owned_[peer] = std::move(mailbox);
    return true;
}

Mailbox* SharedState::open_mailbox(PeerIndex peer) {
    if (!reserve_mailbox(peer)) {
        return nullptr;
    }
    mailboxes_[peer].store(owned_[peer].get(), std::memory_order_release);
    ring_worker(peer);
    return owned_[peer].get();
}

[[gnu::flatten]] void SharedState::call_worker(PeerIndex peer) {
    TopicStream* const stream = inline_scheduler != nullptr ? inline_scheduler->stream_of(peer) : nullptr;
    stream != nullptr ? inline_scheduler->enlist(*stream) : ring_worker(peer);
}

}  // namespace bowline::dataplane::topics
