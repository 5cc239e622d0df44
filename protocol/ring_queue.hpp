#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <span>

#include "protocol/check.hpp"

namespace bowline::protocol {

/// A bounded FIFO queue over caller-provided storage. Single-threaded.
template <typename T>
class RingQueue {
public:
    /// `storage` must have a power-of-two size and outlive the queue.
    void attach(std::span<T> storage) {
        BOWLINE_CHECK(std::has_single_bit(storage.size()));
        elements_ = storage.data();
        mask_ = static_cast<std::uint32_t>(storage.size() - 1);
        clear();
    }
    /// Moves to new storage, whose size must be a power of two and fit the queued elements.
    void move_to(std::span<T> storage) {
        BOWLINE_CHECK(std::has_single_bit(storage.size()) && storage.size() >= size());
        const auto mask = static_cast<std::uint32_t>(storage.size() - 1);
        for (std::uint32_t i = head_; i != tail_; ++i) {
            storage[i & mask] = elements_[i & mask_];
        }
        elements_ = storage.data();
        mask_ = mask;
    }

    [[nodiscard]] bool empty() const { return head_ == tail_; }
    [[nodiscard]] bool full() const { return size() > mask_; }
    [[nodiscard]] std::uint64_t size() const { return tail_ - head_; }
    [[nodiscard]] std::uint64_t capacity() const { return std::uint64_t{mask_} + 1; }
    [[nodiscard]] T& front() { return elements_[head_ & mask_]; }
    [[nodiscard]] const T& front() const { return elements_[head_ & mask_]; }
    void pop() {
        BOWLINE_DCHECK(!empty());
        ++head_;
    }
    void push(const T& element) {
        BOWLINE_CHECK(!full());
        elements_[tail_ & mask_] = element;
        ++tail_;
    }
    void clear() { head_ = tail_ = 0; }

    /// Removes the elements for which `stale` returns true, preserving order.
    template <typename Stale>
    void compact(Stale&& stale) {
        std::uint32_t kept = head_;
        for (std::uint32_t i = head_; i != tail_; ++i) {
            if (!stale(elements_[i & mask_])) {
                elements_[kept & mask_] = elements_[i & mask_];
                ++kept;
            }
        }
        tail_ = kept;
    }
    /// Orders the elements. Nothing may have been popped since clear().
    template <typename Less>
    void sort(Less&& less) {
        BOWLINE_CHECK(head_ == 0);
        std::sort(elements_, elements_ + tail_, less);
    }

private:
    T* elements_ = nullptr;
    std::uint32_t mask_ = 0;
    std::uint32_t head_ = 0;
    std::uint32_t tail_ = 0;
};

}  // namespace bowline::protocol
