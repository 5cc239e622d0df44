#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <type_traits>

#include "dataplane/large_buffer.hpp"
#include "dataplane/receive_ring.hpp"
#include "dataplane/spsc_ring.hpp"
#include "dataplane/topics/bulk.hpp"
#include "dataplane/topics/cursor.hpp"
#include "dataplane/topics/topic_flags.hpp"
#include "protocol/topics/frame_codec.hpp"
#include "protocol/topics/frames.hpp"

namespace bowline::dataplane::topics {

/// What the application's thread asks of the worker for one peer. Commands are carried out in turn.
struct TopicCommand {
    enum class Kind : std::uint8_t {
        send,        ///< `header` and `body`
        run,         ///< a cursor in `log`, which is that of `topic`
        mark,        ///< a `send` of `keys_applied`, which gets that cursor's next number
        halt,        ///< that cursor
        cast,        ///< it may give way to the topic's channel
        set_source,  ///< the peer's `topic` is read, and has a channel from `source`
        send_bulk,
    };
    /// Each is for one kind. They share their place, because every peer has a ring of commands.
    union Argument {
        std::uint64_t serial = 0;  ///< `run`: of the topic, among the node's
        bool holds;                ///< `cast`: whether the subscriber does
        std::uint64_t source;      ///< `set_source`; 0: no longer
        Bulk* bulk;                ///< `send_bulk`
    };

    /// Makes it a `send`.
    template <typename Typed>
    void set_frame(const Typed& typed) {
        kind = Kind::send;
        header = typed.header();
        body_bytes = static_cast<std::uint8_t>(protocol::topics::encode_frame_body(typed, body));
    }
    /// Of a `send` or a `mark`. It points into this.
    [[nodiscard]] protocol::topics::Frame frame() const { return {header, std::span(body).first(body_bytes)}; }

    Kind kind = Kind::send;
    std::uint8_t body_bytes = 0;
    std::uint32_t generation = 0;  ///< a command for an earlier stream is void
    protocol::topics::FrameHeader header = {};
    protocol::topics::TopicId topic = 0;
    Argument argument = {};
    LogView log = {};
    Reading reading = {};
    std::array<std::byte, protocol::topics::kBodyBytesMax> body = {};
};

/// What the application's thread and a worker share for the topics of one peer: commands one way, received packets the
/// other way. The ring of those is the stream's receive window.
///
/// Each association has a stream of its own, whose *generation* counts up from 1. Nothing carries over: both ends state
/// anew what they offer and where they read.
class Mailbox {
public:
    /// Of the present stream, as of the last time that commands were settled. Both counts wrap.
    struct alignas(8) Losses {
        std::uint32_t sent;
        std::uint32_t lost;  ///< without those that may only have met a peer that was not running
    };
    struct State {
        [[nodiscard]] std::uint32_t word() const {
            return generation << 2U | (has_stopped ? 2U : 0U) | (is_up ? 1U : 0U);
        }

        std::uint32_t generation = 0;
        bool is_up = false;
        bool has_stopped = false;  ///< the peer's process has said farewell
    };
    struct Received {
        std::uint32_t generation = 0;
        std::span<const std::byte> frames;
    };

    /// Reserves address space, also for the worker's own use. See has_memory().
    explicit Mailbox(std::size_t worker_bytes) : memory_(kEndsBytes + worker_bytes) {}
    [[nodiscard]] bool has_memory() const { return !memory_.bytes().empty(); }

    // — the application's thread —

    /// Read this first: every packet of an earlier generation is then in the ring.
    [[nodiscard]] State state() const {
        const std::uint32_t state = state_.load(std::memory_order_acquire);
        return {state >> 2U, (state & 1U) != 0, (state & 2U) != 0};
    }
    /// Whether state() would return that word's.
    [[nodiscard]] bool has_state(std::uint32_t word) const { return state_.load(std::memory_order_acquire) == word; }
    /// Of the peer's process, in that generation or a later one.
    [[nodiscard]] std::uint64_t incarnation() const { return incarnation_.load(std::memory_order_relaxed); }
    [[nodiscard]] std::uint64_t published() const { return ring.readable(); }
    [[nodiscard]] Received received(std::uint64_t position) const {
        const ReceiveRing::Slot& slot = ring.slot(position);
        return {slot.each, {slot.content, slot.bytes}};
    }
    /// The frames, in the packet that brought them. They are valid until release().
    [[nodiscard]] std::span<const std::byte> content(std::uint64_t position) const {
        const ReceiveRing::Slot& slot = ring.slot(position);
        return {slot.content, slot.bytes};
    }
    /// Whether `byte` lies in an unreleased packet before position `end`.
    [[nodiscard]] bool contains(const std::byte* byte, std::uint64_t end) const {
        for (std::uint64_t position = consumed(); position != end; ++position) {
            const std::span<const std::byte> frames = content(position);
            if (std::less_equal()(frames.data(), byte) && std::less_equal()(byte, frames.data() + frames.size())) {
                return true;
            }
        }
        return false;
    }
    /// Gives back the packets before `position`. The caller calls the worker.
    void release(std::uint64_t position) { ring.consume(position); }
    /// Whether the peer has acknowledged the frames of all commands, or never will.
    [[nodiscard]] bool is_settled() const { return settled_.load(std::memory_order_acquire) == commands.pushed(); }
    /// Whether it has acknowledged at least those of so many commands, or never will.
    [[nodiscard]] bool has_settled(std::uint64_t count) const {
        return settled_.load(std::memory_order_acquire) >= count;
    }

    [[nodiscard]] Losses losses() const { return losses_.load(std::memory_order_relaxed); }

    /// The number after a topic's last, if that process of the peer has said so in its farewell; otherwise 0.
    [[nodiscard]] std::uint64_t end_of(std::uint64_t incarnation, TopicId topic) const {
        const std::uint64_t number = ends_of_ == incarnation ? end(topic).load() : 0;
        return ends_of_ == incarnation ? number : 0;
    }

    /// Has the farewell tell the number after this node's last, for a topic in which the peer has no cursor.
    void set_own_end(TopicId topic, std::uint64_t number) { end(protocol::topics::kTopicsMax + topic) = number; }
    /// A barred topic's cursor is halted as soon as the worker looks at any command, however many come before the
    /// `halt`. That `halt` must follow.
    void set_barred(TopicId topic, bool is_barred) { is_barred ? barred_.raise(topic) : barred_.lower(topic); }
    /// See Outbox::recall(). The caller rings the worker.
    void recall(TopicId topic) { recalled_.raise(topic); }
    /// Has the worker end that generation's stream, and ask for a new association (R50). The caller rings the worker.
    void abandon(std::uint32_t generation) { abandoned_.store(generation, std::memory_order_relaxed); }
    /// The next generation is with another peer.
    void vacate() {
        barred_.for_each([this](TopicId topic) { barred_.lower(topic); });
        is_vacated_ = true;
    }

    // — the worker —

    template <typename Visit>
    void for_each_barred(Visit&& visit) const {
        barred_.for_each(visit);
    }
    [[nodiscard]] bool has_barred() const { return barred_.may_have_any(); }
    [[nodiscard]] bool has_recalls() const { return recalled_.may_have_any(); }
    template <typename Visit>
    void take_recalls(Visit&& visit) {
        recalled_.take_each(visit);
    }
    [[nodiscard]] bool is_abandoned(std::uint32_t generation) const {
        return abandoned_.load(std::memory_order_relaxed) == generation;
    }
    [[nodiscard]] bool take_vacated() { return is_vacated_.exchange(false); }
    /// 0 without set_own_end().
    [[nodiscard]] std::uint64_t own_end(TopicId topic) const { return end(protocol::topics::kTopicsMax + topic); }
    void set_end(std::uint64_t incarnation, TopicId topic, std::uint64_t number) {
        if (ends_of_ != incarnation) {
            ends_of_ = 0;
            for (TopicId other = 0; other < protocol::topics::kTopicsMax; ++other) {
                end(other) = 0;
            }
            ends_of_ = incarnation;
        }
        end(topic) = number;
    }
    void set_state(State state, std::uint64_t incarnation) {
        incarnation_.store(incarnation, std::memory_order_relaxed);
        state_.store(state.word(), std::memory_order_release);
    }
    /// Zeros at first, and aligned to a cache line.
    [[nodiscard]] std::byte* worker_memory() const { return memory_.bytes().data() + kEndsBytes; }
    [[nodiscard]] std::uint64_t consumed() const { return ring.consumed(); }
    void settle(std::uint64_t commands_done) { settled_.store(commands_done, std::memory_order_release); }
    void set_losses(Losses losses) { losses_.store(losses, std::memory_order_relaxed); }

    ReceiveRing ring;  ///< the `each` of a slot is the generation of its packet
    SpscRing<TopicCommand> commands{32};
    /// The application exchanges this before its last try at `commands`, and the worker after taking some.
    std::atomic<bool> wants_room{false};
    /// The worker runs on the application's thread, and will look at this mailbox without being called.
    const bool* is_being_served = &std::false_type::value;
    /// When the peer's last `busy` arrived. The worker writes it.
    std::atomic<std::int64_t> busy_at_ns{0};
    /// The peer's packets go through shared memory. The worker writes it.
    std::atomic<bool> is_on_host{false};

private:
    /// The ends of the peer's topics, and then those of this node's.
    static constexpr std::size_t kEndsBytes = 2 * protocol::topics::kTopicsMax * sizeof(std::uint64_t);

    [[nodiscard]] std::atomic_ref<std::uint64_t> end(std::size_t place) const {
        return std::atomic_ref(static_cast<std::uint64_t*>(static_cast<void*>(memory_.bytes().data()))[place]);
    }

    const LargeBuffer memory_;
    std::atomic<std::uint64_t> settled_{0};
    std::atomic<Losses> losses_{Losses{}};
    std::atomic<std::uint64_t> incarnation_{0};
    std::atomic<std::uint64_t> ends_of_{0};  ///< an incarnation
    std::atomic<std::uint32_t> state_{0};
    std::atomic<std::uint32_t> abandoned_{0};  ///< a generation
    TopicFlags barred_;
    TopicFlags recalled_;
    std::atomic<bool> is_vacated_{false};
};

}  // namespace bowline::dataplane::topics
