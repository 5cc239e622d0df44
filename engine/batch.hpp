#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "bowline/engine.hpp"
#include "dataplane/control_messages.hpp"
#include "dataplane/message_reader.hpp"
#include "dataplane/offer.hpp"
#include "dataplane/peer_event.hpp"
#include "engine/ownership.hpp"

namespace bowline::detail {

struct Conversation;

/// The state behind a Peer handle. Non-atomic members belong to the thread that owns the peer.
struct alignas(64) PeerState {
    [[nodiscard]] bool on_its_thread() const { return thread.load(std::memory_order_acquire) == thread_token(); }

    EngineState* engine = nullptr;
    std::atomic<const void*> thread{nullptr};  ///< owning thread; nullptr: none yet
    Conversation* conversation = nullptr;      ///< dedicated mode: the peer's conversation
    std::uint64_t accepted = 0;                ///< number of the last message
    std::uint64_t delivered = 0;
    dataplane::PeerIndex index = 0;
    std::atomic<bool> up{false};                   ///< as last reported to the application
    std::atomic<std::uint64_t> incarnation{0};     ///< as last reported to the application
    std::atomic<std::uint64_t> back_pressured{0};  ///< sends refused for lack of space; read by any thread
};

/// The messages and events that one poll delivers, in order. Allocates only in the constructor.
class Batch {
public:
    explicit Batch(std::size_t most)
        : items_(std::make_unique_for_overwrite<Item[]>(most)), end_(items_.get()), most_(most) {
        events_.reserve(most);
    }

    void clear() {
        end_ = items_.get();
        events_.clear();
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
    void add_event(PeerState& peer, const dataplane::PeerEvent& event);

    [[nodiscard]] std::span<const Item> items() const { return {items_.get(), end_}; }
    /// Maximum number of items.
    [[nodiscard]] std::size_t most() const { return most_; }

private:
    Item& add() {
        BOWLINE_DCHECK(items().size() < most_);
        return *end_++;
    }

    std::unique_ptr<Item[]> items_;
    Item* end_;
    std::size_t most_;
    std::vector<Event> events_;
};

}  // namespace bowline::detail
