#pragma once

#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "processor/processor.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane {

inline constexpr std::size_t kCacheLine = processor::kLineBytesMax;

/// A bounded lock-free single-producer single-consumer ring. Each side caches the other's index and reloads it only
/// when the ring looks full or empty. In steady state a crossing costs one cache line for the element and rarely one
/// for an index.
///
/// Elements are written and read in place: `try_claim()` ... `publish()`, `front()` ... `pop()`. The constructor
/// allocates the memory.
template <typename T>
class SpscRing {
public:
    /// `capacity`: elements, a power of two.
    explicit SpscRing(std::size_t capacity) {
        BOWLINE_CHECK(std::has_single_bit(capacity));
        producer_.elements = std::make_unique<T[]>(capacity);
        consumer_.elements = producer_.elements.get();
        producer_.mask = consumer_.mask = capacity - 1;
    }

    // — producer —

    /// The next slot to write, or nullptr when the ring is full.
    [[nodiscard]] T* try_claim() {
        const std::uint64_t head = producer_.head.load(std::memory_order_relaxed);
        if (head - producer_.tail_seen > producer_.mask) {
            producer_.tail_seen = consumer_.tail.load(std::memory_order_acquire);
            if (head - producer_.tail_seen > producer_.mask) {
                return nullptr;
            }
        }
        return &producer_.elements[head & producer_.mask];
    }
    /// Passes the slot from try_claim() to the consumer.
    void publish() {
        producer_.head.store(producer_.head.load(std::memory_order_relaxed) + 1, std::memory_order_release);
    }
    [[nodiscard]] bool try_push(const T& element) {
        T* slot = try_claim();
        if (slot == nullptr) {
            return false;
        }
        *slot = element;
        publish();
        return true;
    }
    /// For a producer that knows from free() that there is room. Calls `write(element, its index)`.
    template <typename Write>
    void push_with(Write&& write) {
        const std::uint64_t head = pushed();
        BOWLINE_DCHECK(head - producer_.tail_seen <= producer_.mask);
        write(producer_.elements[head & producer_.mask], head & producer_.mask);
        producer_.head.store(head + 1, std::memory_order_release);
    }

    /// A lower bound on the free slots.
    [[nodiscard]] std::size_t free() {
        producer_.tail_seen = consumer_.tail.load(std::memory_order_acquire);
        return producer_.mask + 1 - (producer_.head.load(std::memory_order_relaxed) - producer_.tail_seen);
    }

    /// For the producer: whether the consumer is done with the first `count` elements.
    [[nodiscard]] bool has_popped(std::uint64_t count) const {
        return consumer_.tail.load(std::memory_order_acquire) >= count;
    }
    /// Total elements published.
    [[nodiscard]] std::uint64_t pushed() const { return producer_.head.load(std::memory_order_relaxed); }

    // — consumer —

    /// The oldest element, or nullptr when the ring is empty.
    [[nodiscard]] T* front() {
        const std::uint64_t tail = consumer_.tail.load(std::memory_order_relaxed);
        if (tail == consumer_.head_seen) {
            consumer_.head_seen = producer_.head.load(std::memory_order_acquire);
            if (tail == consumer_.head_seen) {
                return nullptr;
            }
        }
        return &consumer_.elements[tail & consumer_.mask];
    }
    /// front() != nullptr, in fewer steps for a ring that is nearly always empty.
    [[nodiscard]] bool has_any() const { return producer_.head.load(std::memory_order_relaxed) != popped(); }
    void pop() { consumer_.tail.store(consumer_.tail.load(std::memory_order_relaxed) + 1, std::memory_order_release); }
    /// How many elements pop_each() is going to take.
    [[nodiscard]] std::size_t look() {
        const std::uint64_t head = producer_.head.load(std::memory_order_acquire);
        consumer_.head_seen = head;
        return head - popped();
    }
    /// Calls `take(element)` for each of those, and pops it afterwards.
    template <typename Take>
    void pop_each(Take&& take) {
        for (std::uint64_t tail = popped(); tail != consumer_.head_seen;) {
            take(consumer_.elements[tail & consumer_.mask]);
            consumer_.tail.store(tail = popped() + 1, std::memory_order_release);
        }
    }

    /// Total elements popped.
    [[nodiscard]] std::uint64_t popped() const { return consumer_.tail.load(std::memory_order_relaxed); }

    // — either —

    [[nodiscard]] bool empty() const {
        return producer_.head.load(std::memory_order_acquire) == consumer_.tail.load(std::memory_order_acquire);
    }
    [[nodiscard]] std::size_t capacity() const { return producer_.mask + 1; }

private:
    // Each side keeps the elements' address and count next to its index.
    struct alignas(kCacheLine) Producer {
        std::atomic<std::uint64_t> head{0};
        std::uint64_t tail_seen = 0;
        std::uint64_t mask = 0;
        std::unique_ptr<T[]> elements;
    };
    struct alignas(kCacheLine) Consumer {
        std::atomic<std::uint64_t> tail{0};
        std::uint64_t head_seen = 0;
        std::uint64_t mask = 0;
        T* elements = nullptr;
    };

    Producer producer_;
    Consumer consumer_;
};

}  // namespace bowline::dataplane
