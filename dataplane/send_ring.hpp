#pragma once

#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <utility>

#include "dataplane/large_buffer.hpp"
#include "dataplane/spsc_ring.hpp"
#include "dataplane/touch.hpp"
#include "processor/processor.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane {

/// Carries one peer's messages from the application to the worker (dedicated mode): a lock-free single-producer
/// single-consumer byte ring. A record is a 4-byte length followed by the message, contiguous so that it can be written
/// and read in place. If a record does not fit at the end, a skip mark sends the reader back to the start.
///
/// A record may also be a marker for a message stored elsewhere: in a separate buffer if it is too large for the ring,
/// or in its outgoing packet.
///
/// The producer never reads the line that the consumer polls: some processors hand a written line over to its reader,
/// and the writer would wait for it once to read and again to write.
class SendRing {
public:
    /// `bytes`: address space to reserve, a power of two. Memory is committed only as messages back up; without a
    /// backlog, writing restarts at the first page.
    explicit SendRing(std::size_t bytes)
        : buffer_(bytes), producer_{.space = {buffer_.bytes().data(), bytes - 1}}, consumer_{.space = producer_.space} {
        BOWLINE_CHECK(std::has_single_bit(bytes));
    }
    /// False if reserving address space failed.
    [[nodiscard]] bool is_usable() const { return producer_.space.storage != nullptr; }

    /// The longest message that fits, in bytes.
    [[nodiscard]] std::size_t message_max() const { return producer_.space.bytes() / 4; }

    // — producer —

    /// Claims room for a message, or returns nullptr if there is none. One claim at a time, dropped unless committed.
    [[nodiscard]] std::byte* try_claim(std::size_t size) {
        BOWLINE_DCHECK(size <= message_max());
        const Space space = producer_.space;
        const std::uint64_t need = record_bytes(size);
        const std::uint64_t head = producer_.head;
        std::uint64_t at = (head + producer_.shift) & space.mask;
        if ((at - 1) / kPageBytes != (at + need - 1) / kPageBytes) [[unlikely]] {  // into the next page
            producer_.tail_seen = consumer_.tail.load(std::memory_order_acquire);
            if (producer_.tail_seen == head) {  // empty: the consumer sees the shift with the next head
                shift_ = producer_.shift = 0 - head;
                at = 0;
            }
        }
        const std::uint64_t to_end = space.bytes() - at;
        const std::uint64_t skip = to_end < need ? to_end : 0;
        if (head + skip + need - producer_.tail_seen > space.bytes()) {
            producer_.tail_seen = consumer_.tail.load(std::memory_order_acquire);
            if (head + skip + need - producer_.tail_seen > space.bytes()) {
                return nullptr;
            }
        }
        producer_.skip = skip;
        return &space.storage[(skip == 0 ? at : 0) + kLengthBytes];
    }
    /// Where the next message will go; see touch().
    void touch_next() const {
        touch(producer_);
        touch(producer_.space.storage[(producer_.head + producer_.shift) & producer_.space.mask]);
    }
    void commit(std::size_t size) { publish(static_cast<std::uint32_t>(size), size); }
    /// Commits the claimed record (size 0) as a marker for the message in the large buffer.
    void commit_large() { publish(kLarge, 0); }
    /// Commits the claimed record (size 0) as a marker for a `size`-byte message in a packet.
    void commit_in_packet(std::size_t size) { publish(kInPacket | static_cast<std::uint32_t>(size), 0); }

    // — consumer —

    struct Record {
        const std::byte* bytes = nullptr;
        std::uint32_t size = 0;
        bool large = false;
        bool in_packet = false;
    };
    /// Takes note of what has been committed. Each look takes a cache line from a producer that is busy, so a consumer
    /// that looks after each message slows it down several times.
    void look() {
        consumer_.head_seen = head_.load(std::memory_order_acquire);
        if (consumer_.head_seen != taken()) {
            consumer_.shift = shift_;
        }
    }
    /// The oldest message; false when there is none.
    [[nodiscard]] bool front(Record& record) {
        if (consumer_.head_seen == taken()) {
            look();
        }
        return front_seen(record);
    }
    /// The same, among those of the last look().
    [[nodiscard]] bool front_seen(Record& record) {
        const std::uint64_t tail = consumer_.tail.load(std::memory_order_relaxed);
        if (tail == consumer_.head_seen) {
            return false;
        }
        std::uint64_t at = (tail + consumer_.shift) & consumer_.space.mask;
        std::uint32_t length = load(at);
        if (length == kSkip) {
            consumer_.tail.store(tail + consumer_.space.bytes() - at, std::memory_order_release);
            at = 0;
            length = load(at);
        }
        record.large = length == kLarge;
        record.in_packet = !record.large && (length & kInPacket) != 0;
        record.size = record.large ? 0 : length & ~kInPacket;
        record.bytes = &consumer_.space.storage[at + kLengthBytes];
        return true;
    }
    void pop(const Record& record) {
        const std::uint64_t bytes = record_bytes(record.in_packet ? 0 : record.size);
        consumer_.tail.store(consumer_.tail.load(std::memory_order_relaxed) + bytes, std::memory_order_release);
    }

    /// Total bytes that the consumer has seen and taken.
    [[nodiscard]] std::uint64_t seen() const { return consumer_.head_seen; }
    [[nodiscard]] std::uint64_t taken() const { return consumer_.tail.load(std::memory_order_relaxed); }

    /// Total bytes that have been committed. Also polls where the next message will lie, so that a short one comes from
    /// the producer's core together with the head, not after it.
    [[nodiscard]] std::uint64_t poll_committed() const {
        __builtin_prefetch(consumer_.space.at(taken() + consumer_.shift));
        __builtin_prefetch(consumer_.space.at(taken() + consumer_.shift + processor::kLineBytesMin));
        return head_.load(std::memory_order_acquire);
    }
    /// Likewise whether there is a message.
    [[nodiscard]] bool poll() const { return poll_committed() != taken(); }

    [[nodiscard]] bool empty() const {
        return head_.load(std::memory_order_acquire) == consumer_.tail.load(std::memory_order_acquire);
    }

private:
    static constexpr std::size_t kLengthBytes = 4;
    static constexpr std::uint64_t kPageBytes = 4096;
    /// The consumer has read each line before, so a burst takes them back early. This is beyond what poll() looks at.
    static constexpr std::uint64_t kPrefetchBytes = 256;
    static constexpr std::uint32_t kSkip = 0xFFFF'FFFF;
    static constexpr std::uint32_t kLarge = 0xFFFF'FFFE;
    static constexpr std::uint32_t kInPacket = 0x8000'0000;  ///< a flag bit: packet-sized lengths are far smaller

    /// Records are 8-byte aligned, so that a length never wraps and a skip mark always fits.
    static std::uint64_t record_bytes(std::size_t size) { return (kLengthBytes + size + 7) & ~std::uint64_t{7}; }
    [[nodiscard]] std::uint32_t load(std::uint64_t at) const {
        std::uint32_t length = 0;
        std::memcpy(&length, &consumer_.space.storage[at], kLengthBytes);
        return length;
    }
    void publish(std::uint32_t length, std::size_t size) {
        const Space space = producer_.space;
        std::byte* at = space.at(producer_.head + producer_.shift);
        if (producer_.skip != 0) {
            std::memcpy(at, &kSkip, kLengthBytes);
            at = space.storage;
        }
        std::memcpy(at, &length, kLengthBytes);
        producer_.head += std::exchange(producer_.skip, 0) + record_bytes(size);
        head_.store(producer_.head, std::memory_order_release);
        processor::prefetch_for_writing(space.at(producer_.head + producer_.shift + kPrefetchBytes));
    }

    /// Each side has a copy.
    struct Space {
        std::byte* storage;
        std::uint64_t mask;

        [[nodiscard]] std::uint64_t bytes() const { return mask + 1; }
        [[nodiscard]] std::byte* at(std::uint64_t offset) const { return &storage[offset & mask]; }
    };
    struct alignas(kCacheLine) Producer {
        Space space;
        std::uint64_t head = 0;
        std::uint64_t tail_seen = 0;
        std::uint64_t skip = 0;
        std::uint64_t shift = 0;  ///< maps a position to its ring offset; changes only while empty
    };
    struct alignas(kCacheLine) Consumer {
        Space space;
        std::atomic<std::uint64_t> tail{0};
        std::uint64_t head_seen = 0;
        std::uint64_t shift = 0;
    };

    // The producer's head and shift, for the consumer.
    std::atomic<std::uint64_t> head_{0};
    std::uint64_t shift_ = 0;
    LargeBuffer buffer_;

    Producer producer_;
    Consumer consumer_;
};

}  // namespace bowline::dataplane
