#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "bowline/engine.hpp"
#include "dataplane/control_messages.hpp"
#include "dataplane/message_reader.hpp"
#include "dataplane/offer.hpp"
#include "dataplane/peer_event.hpp"
#include "engine/api/ownership.hpp"
#include "engine/api/peer_state.hpp"
#include "engine/compat/released_poll.hpp"
#include "os/prefault.hpp"
#include "poll/batch.hpp"

namespace bowline::detail {

/// A poll's items, as the public API has them.
class Batch : public polling::Batch<Turn, Item> {
    using Items = polling::Batch<Turn, Item>;

public:
    using Phase = polling::Phase;

    explicit Batch(std::size_t most = kMost) : Items(most) {
        events_.reserve(most);
        os::PrefaultScope::touch(std::as_bytes(std::span(items().data(), most)));
        os::PrefaultScope::touch_capacity(events_);
    }

    /// Has is_overdue() end the poll after the handler's item. False outside a handler.
    bool break_off() {
        if (is_in_handler()) {
            is_broken_off_ = true;
            worker_waits.store(true, std::memory_order_relaxed);
        }
        return is_in_handler();
    }
    /// Whether break_off() has been called since the last time.
    bool take_break() {
        if (is_broken_off_) {
            worker_waits.store(false, std::memory_order_relaxed);
        }
        return std::exchange(is_broken_off_, false);
    }
    /// `rewind` gets the peer's index.
    template <typename Rewind>
    void put_back_rest(Rewind&& rewind) {
        forget_rest();
        Items::put_back_rest([&](const PeerState* peer, std::size_t count) { rewind(peer->index, count); });
    }

    /// `packet` holds the bytes; nullptr if the message was reassembled from several packets.
    void add_message(PeerState& peer, const std::byte* bytes, std::uint32_t size, std::uint64_t number,
                     protocol::Packet* packet, std::uint32_t fragment = 0) {
        add() = {.data = bytes,
                 .number = number,
                 .peer = &peer,
                 .buffer = static_cast<Opaque*>(static_cast<void*>(packet)),
                 .size = size,
                 .fragment = fragment};
        if ((fragment & ~kLaterFragment) == 0) {
            peer.delivered = number;
        }
    }
    void add_fragment(PeerState& peer, const dataplane::Fragment& fragment) {
        add_message(peer, fragment.bytes, fragment.size, fragment.number, fragment.packet,
                    fragment.remaining | (fragment.is_first ? 0 : kLaterFragment));
    }
    /// `mark`: see engine::TopicsPoller.
    void add_topic_message(PeerState& publisher, const std::byte* bytes, std::uint32_t size, std::uint64_t number,
                           void* mark) {
        add() = {.data = bytes,
                 .number = number,
                 .peer = &publisher,
                 .buffer = static_cast<Opaque*>(mark),
                 .size = size,
                 .fragment = 0};
    }
    void add_event(PeerState& peer, const dataplane::PeerEvent& event);
    void add_event(const Event& event);

    const EngineState* engine = nullptr;  ///< if the polling thread is its owner
    ReleasedPoll released;
    Group* group = nullptr;  ///< unless the polling thread is the owner

private:
    void forget_rest();

    std::vector<Event> events_;  ///< a ring of most(), which no poll has to clear
    std::size_t events_added_ = 0;
    bool is_broken_off_ = false;
};

}  // namespace bowline::detail
