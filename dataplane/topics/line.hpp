#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>

#include "dataplane/large_buffer.hpp"
#include "dataplane/spsc_ring.hpp"
#include "dataplane/topics/cursor.hpp"
#include "protocol/topics/frames.hpp"
#include "protocol/topics/names.hpp"

namespace bowline::dataplane::topics {

/// Packets of the stream of topics that may be in flight or unread, in each direction.
inline constexpr std::uint32_t kStreamWindow = 128;

/// What the application's thread asks of the worker for one peer. Orders are carried out in turn.
struct Order {
    enum class Kind : std::uint8_t {
        send,  ///< `frame`, with `name` as its bytes
        run,   ///< a cursor in `log`, which is topic `frame.topic`
        halt,  ///< that cursor
        cast,  ///< it may give way to the topic's channel. `frame.a`: 1 if its subscriber holds
        tune,  ///< the peer's topic `frame.topic` is read, and has a channel from source `frame.a`; 0: no longer
    };

    Kind kind = Kind::send;
    std::uint8_t name_bytes = 0;
    std::uint32_t generation = 0;  ///< an order for an earlier stream is void
    protocol::topics::Frame frame;
    LogView log;
    Reading reading;
    std::array<char, protocol::topics::kNameBytesMax> name{};
};

/// What the application's thread and a worker share for the topics of one peer: orders one way, received packets the
/// other way. The ring of those is the stream's receive window.
///
/// Each association has a stream of its own, whose *generation* counts up from 1. Nothing carries over: both ends state
/// anew what they offer and where they read.
class Line {
public:
    struct State {
        std::uint32_t generation = 0;
        bool is_up = false;
        bool has_stopped = false;  ///< the peer's process has said farewell
    };
    struct Received {
        std::uint32_t generation = 0;
        std::uint32_t bytes = 0;
    };

    /// Reserves address space, also for the worker's own use. See has_memory().
    Line(std::size_t packet_bytes, std::size_t worker_bytes)
        : stride_((packet_bytes + kCacheLine - 1) / kCacheLine * kCacheLine),
          memory_(kEndsBytes + std::size_t{2} * kStreamWindow * stride_ + worker_bytes) {}
    [[nodiscard]] bool has_memory() const { return !memory_.bytes().empty(); }

    // — the application's thread —

    /// Read this first: every packet of an earlier generation is then in the ring.
    [[nodiscard]] State state() const {
        const std::uint32_t state = state_.load(std::memory_order_acquire);
        return {state >> 2U, (state & 1U) != 0, (state & 2U) != 0};
    }
    /// Of the peer's process, in that generation or a later one.
    [[nodiscard]] std::uint64_t incarnation() const { return incarnation_.load(std::memory_order_relaxed); }
    [[nodiscard]] std::uint64_t published() const { return published_.load(std::memory_order_acquire); }
    [[nodiscard]] const Received& received(std::uint64_t position) const { return received_[position % kStreamWindow]; }
    [[nodiscard]] std::span<const std::byte> content(std::uint64_t position) const {
        return {receive_buffer(position), received(position).bytes};
    }
    void release(std::uint64_t position) { consumed_.store(position, std::memory_order_release); }
    /// Whether the peer has acknowledged all that was ordered, or never will.
    [[nodiscard]] bool is_settled() const { return settled_.load(std::memory_order_acquire) == orders.pushed(); }

    /// The number after a topic's last, if that process of the peer has said so in its farewell; otherwise 0.
    [[nodiscard]] std::uint64_t end_of(std::uint64_t incarnation, TopicId topic) const {
        const std::uint64_t number = ends_of_ == incarnation ? end(topic).load() : 0;
        return ends_of_ == incarnation ? number : 0;
    }

    // — the worker —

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
        state_.store(state.generation << 2U | (state.has_stopped ? 2U : 0U) | (state.is_up ? 1U : 0U),
                     std::memory_order_release);
    }
    [[nodiscard]] std::size_t stride() const { return stride_; }
    [[nodiscard]] std::byte* receive_buffer(std::uint64_t position) const {
        return memory_.bytes().data() + kEndsBytes + position % kStreamWindow * stride_;
    }
    [[nodiscard]] std::byte* send_buffer(std::uint64_t seqno) const {
        return receive_buffer(seqno) + kStreamWindow * stride_;
    }
    /// Zeros at first, and aligned to a cache line.
    [[nodiscard]] std::byte* worker_memory() const { return send_buffer(0) + kStreamWindow * stride_; }
    void store(std::uint64_t position, Received received) { received_[position % kStreamWindow] = received; }
    void publish(std::uint64_t position) { published_.store(position, std::memory_order_release); }
    [[nodiscard]] std::uint64_t consumed() const { return consumed_.load(std::memory_order_acquire); }
    void settle(std::uint64_t orders_done) { settled_.store(orders_done, std::memory_order_release); }

    SpscRing<Order> orders{32};
    /// The application exchanges this before its last try at `orders`, and the worker after taking some.
    std::atomic<bool> wants_room{false};

private:
    static constexpr std::size_t kEndsBytes = protocol::topics::kTopicsMax * sizeof(std::uint64_t);

    [[nodiscard]] std::atomic_ref<std::uint64_t> end(TopicId topic) const {
        return std::atomic_ref(static_cast<std::uint64_t*>(static_cast<void*>(memory_.bytes().data()))[topic]);
    }

    const std::size_t stride_;
    const LargeBuffer memory_;
    alignas(kCacheLine) std::atomic<std::uint64_t> consumed_{0};
    alignas(kCacheLine) std::atomic<std::uint64_t> published_{0};
    std::atomic<std::uint64_t> settled_{0};
    std::atomic<std::uint64_t> incarnation_{0};
    std::atomic<std::uint64_t> ends_of_{0};  ///< an incarnation
    std::atomic<std::uint32_t> state_{0};
    std::array<Received, kStreamWindow> received_{};
};

}  // namespace bowline::dataplane::topics
