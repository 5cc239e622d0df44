#include "dataplane/capture/frame_queue.hpp"

#include <bit>
#include <cstring>
#include <utility>

#include "protocol/check.hpp"

namespace bowline::dataplane {

/// The frame's bytes follow it.
struct alignas(32) FrameQueue::Record {
    std::uint32_t size;  ///< up to the next record
    std::uint32_t frame_bytes;
    std::uint64_t unix_ns;
    bool outgoing;
    bool has_frame;  ///< false: fills the end of the memory, where the next frame did not fit

    [[nodiscard]] std::byte* frame() { return reinterpret_cast<std::byte*>(this + 1); }
    void publish(std::uint64_t bytes) {
        std::atomic_ref(size).store(static_cast<std::uint32_t>(bytes), std::memory_order_release);
    }
};

FrameQueue::FrameQueue(LargeBuffer memory) : memory_(std::move(memory)) {
    BOWLINE_CHECK(std::has_single_bit(memory_.bytes().size()));
    // Takes the page faults that the workers would otherwise.
    std::memset(memory_.bytes().data(), 0, memory_.bytes().size());
}

FrameQueue::Record& FrameQueue::record_at(std::uint64_t position) const {
    return *reinterpret_cast<Record*>(&memory_.bytes()[position & (memory_.bytes().size() - 1)]);
}

bool FrameQueue::try_push(const CapturedFrame& frame) {
    const std::uint64_t capacity = memory_.bytes().size();
    const std::uint64_t size =
        sizeof(Record) + (frame.bytes.size() + alignof(Record) - 1) / alignof(Record) * alignof(Record);
    std::uint64_t at = claimed_.load(std::memory_order_relaxed);
    std::uint64_t filler = 0;
    do {
        const std::uint64_t to_end = capacity - (at & (capacity - 1));
        filler = size > to_end ? to_end : 0;
        if (at + filler + size > freed_.load(std::memory_order_acquire) + capacity) {
            return false;
        }
    } while (!claimed_.compare_exchange_weak(at, at + filler + size, std::memory_order_relaxed));
    if (filler != 0) {
        record_at(at).publish(filler);
    }
    Record& record = record_at(at + filler);
    record.frame_bytes = static_cast<std::uint32_t>(frame.bytes.size());
    record.unix_ns = frame.unix_ns;
    record.outgoing = frame.outgoing;
    record.has_frame = true;
    std::memcpy(record.frame(), frame.bytes.data(), frame.bytes.size());
    record.publish(size);
    return true;
}

std::optional<CapturedFrame> FrameQueue::front() {
    for (;; pop()) {
        Record& record = record_at(freed_.load(std::memory_order_relaxed));
        if (std::atomic_ref(record.size).load(std::memory_order_acquire) == 0) {
            return std::nullopt;
        }
        if (record.has_frame) {
            return CapturedFrame{{record.frame(), record.frame_bytes}, record.unix_ns, record.outgoing};
        }
    }
}

void FrameQueue::pop() {
    const std::uint64_t at = freed_.load(std::memory_order_relaxed);
    Record& record = record_at(at);
    const std::uint32_t size = record.size;
    std::memset(&record, 0, size);
    freed_.store(at + size, std::memory_order_release);
}

}  // namespace bowline::dataplane
