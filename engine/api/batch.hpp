#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "bowline/engine.hpp"
#include "dataplane/control_messages.hpp"
#include "dataplane/message_reader.hpp"
#include "dataplane/offer.hpp"
#include "dataplane/peer_event.hpp"
#include "engine/api/ownership.hpp"
#include "engine/api/released_poll.hpp"
#include "os/prefault.hpp"
#include "protocol/time.hpp"

namespace bowline::engine {
class Poller;
}

namespace bowline::detail {

/// The state behind a Peer handle. Non-atomic members belong to the thread that owns the peer.
struct alignas(64) PeerState {
    [[nodiscard]] bool on_its_thread() const { return thread.load(std::memory_order_acquire) == thread_token(); }
    /// The thread with this token has ended. If it owns the peer, no thread does from now on.
    void on_thread_end(const void* token) { thread.compare_exchange_strong(token, ended_thread_token()); }

    EngineState* engine = nullptr;
    std::atomic<const void*> thread{nullptr};  ///< owning thread; nullptr: none yet
    engine::Poller* poller = nullptr;          ///< that thread's, until the engine has stopped
    std::uint64_t accepted = 0;                ///< number of the last message
    std::uint64_t delivered = 0;
    dataplane::PeerIndex index = 0;
    std::atomic<bool> up{false};                   ///< as last reported to the application
    std::atomic<std::uint64_t> incarnation{0};     ///< as last reported to the application
    std::atomic<std::uint64_t> back_pressured{0};  ///< sends refused for lack of space; read by any thread
};

/// The messages and events that one poll delivers, in order, and the state of that poll. Allocates only in the
/// constructor.
class Batch : public Turn {
public:
    enum class Phase : std::uint8_t {
        idle,
        handing_out,  ///< between begin_turn() and its end
        collected,    ///< copied for a binding, which has not confirmed it
    };

    static constexpr std::size_t kMost = 1024;  ///< messages and events per poll

    explicit Batch(std::size_t most = kMost) : items_(std::make_unique_for_overwrite<Item[]>(most)), most_(most) {
        events_.reserve(most);
        os::PrefaultScope::touch(std::as_bytes(std::span(items_.get(), most)));
        os::PrefaultScope::touch_capacity(events_);
        clear();
    }

    void clear() {
        next = end = end_ = items_.get();
        events_.clear();
    }
    /// Call once the items have been added.
    Turn* begin_handing_out() {
        end = end_;
        phase = Phase::handing_out;
        return this;
    }
    [[nodiscard]] bool is_in_handler() const { return phase == Phase::handing_out; }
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
    [[nodiscard]] std::span<const Item> handed_out() const { return {items_.get(), next}; }
    /// Of a batch that was collected, the program has had `count` items at most. Returns how many it has not had.
    std::size_t hand_out_first(std::size_t count) {
        const std::size_t had = std::min(count, items().size());
        next = items_.get() + had;
        return items().size() - had;
    }
    /// Undoes the reading of the items from `next` on. Calls `rewind(peer, count)` for each peer that has some, with
    /// the number of its items before them.
    template <typename Rewind>
    void put_back_rest(Rewind&& rewind) {
        forget_rest();
        for (const Item *first = items_.get(), *last = first; first != end; first = last) {
            last = std::find_if(first, end, [&](const Item& item) { return item.peer != first->peer; });
            if (last > next) {
                rewind(first->peer->index, static_cast<std::size_t>(std::max(next, first) - first));
            }
        }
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
    /// `mark`: see engine::Topics.
    void add_topic_message(PeerState& publisher, const std::byte* bytes, std::uint32_t size, std::uint64_t number,
                           void* mark) {
        add() = {.data = bytes,
                 .number = number,
                 .peer = &publisher,
                 .buffer = static_cast<Opaque*>(mark),
                 .size = size,
                 .fragment = 0};
    }
    /// Takes the last `count` items out again. Returns how many of them have been handed out.
    std::size_t remove_last(std::size_t count) {
        if (next == end_) [[likely]] {
            next = end = end_ -= count;
            return count;
        }
        end = end_ -= count;
        const Item* const reached = std::exchange(next, std::min(next, end));
        return static_cast<std::size_t>(reached - next);
    }
    void add_event(PeerState& peer, const dataplane::PeerEvent& event);
    void add_event(const Event& event);

    [[nodiscard]] std::span<const Item> items() const { return {items_.get(), end_}; }
    /// Maximum number of items.
    [[nodiscard]] std::size_t most() const { return most_; }

    Phase phase = Phase::idle;
    const EngineState* engine = nullptr;             ///< if the polling thread is its owner
    protocol::Time began = protocol::Time::never();  ///< its latest poll, if the thread is a worker
    ReleasedPoll released;
    Group* group = nullptr;  ///< unless the polling thread is the owner

private:
    void forget_rest();
    Item& add() {
        BOWLINE_DCHECK(items().size() < most_);
        return *end_++;
    }

    std::unique_ptr<Item[]> items_;
    Item* end_ = nullptr;
    std::size_t most_;
    std::vector<Event> events_;
    bool is_broken_off_ = false;
};

}  // namespace bowline::detail
