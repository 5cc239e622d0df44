#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "dataplane/log/cursor.hpp"
#include "protocol/wire/bytes.hpp"

/// One direction between two processes. The other process may write anything anywhere at any time, so each end keeps
/// its positions in private memory, reads a shared value once, and checks it before use.
namespace bowline::dataplane::host {

inline constexpr std::uint32_t kSlots = 64;
inline constexpr std::uint32_t kInlineBytes = 120;
inline constexpr std::uint32_t kDataBytes = 1U
                                            << 20U;  ///< lines that have left the reader's cache are quicker to write
inline constexpr std::uint32_t kPacketBytesMax = 16U << 10U;

/// A pair of cache lines. A short packet lies in it, so it crosses with the word that announces it.
struct alignas(128) Slot {
    std::atomic<std::uint64_t> word;            ///< a SlotWord
    std::array<std::byte, kInlineBytes> bytes;  ///< the packet, or its 32-bit offset in RingMemory::data
};

struct SlotWord {
    /// In the length, on a link with checksums: the packet lies in RingMemory::data however short it is, and its
    /// checksum follows the offset in the slot.
    static constexpr std::uint32_t kChecked = 0x8000;

    static constexpr SlotWord make(std::uint32_t sequence, std::uint32_t length, std::uint32_t taken) {
        return {sequence | std::uint64_t{length} << 32U | std::uint64_t{taken} << 48U};
    }
    [[nodiscard]] std::uint32_t sequence() const { return static_cast<std::uint32_t>(value); }
    [[nodiscard]] std::uint32_t length() const { return static_cast<std::uint16_t>(value >> 32U); }
    /// The writer's progress in reading the opposite ring. In a conversation nobody has to fetch RingMemory::taken.
    [[nodiscard]] std::uint16_t taken() const { return static_cast<std::uint16_t>(value >> 48U); }

    std::uint64_t value;
};

/// Far from zero, so that a wiped ring is recognised, and close to wrapping, so that every run tests that.
inline constexpr std::uint32_t kFirstSequence = 0U - 16 * kSlots;

/// Lives in shared memory. A change of layout raises Greeting::kVersion.
struct alignas(4096) RingMemory {
    /// For fresh, zeroed memory.
    void format() {
        for (std::uint32_t i = 0; i < kSlots; ++i) {
            slots[i].word.store(kFirstSequence - kSlots + i, std::memory_order_relaxed);
        }
        taken.store(kFirstSequence, std::memory_order_relaxed);
    }

    std::array<Slot, kSlots> slots;
    alignas(128) std::atomic<std::uint32_t> taken;     ///< by the reader: the next sequence that it expects
    LogCursor cursor;                                  ///< by the reader, on a link with logs: in the writer's log
    alignas(128) std::atomic<std::uint32_t> requests;  ///< by the reader: Link::Request
    std::atomic<std::uint32_t> wish;                   ///< by the reader, about its own log: LogChannel::our_wish
    std::atomic<std::uint32_t> presence;               ///< by the reader: Link::kPresent until it hangs up alive
    std::atomic<std::uint64_t> start;                  ///< by the reader, about its own log: LogChannel::our_start
    alignas(128) std::array<std::byte, kDataBytes> data;
};

class RingWriter {
public:
    explicit RingWriter(RingMemory& memory) : memory_(&memory) {}

    /// Where to write a packet of up to kPacketBytesMax, or nullptr if the ring is full. publish() follows.
    [[nodiscard]] std::byte* try_claim(std::uint32_t length) {
        return length <= kInlineBytes && unread() < kSlots ? slot().bytes.data() : claim_any(length);
    }
    void publish(std::uint32_t length, std::uint32_t taken_opposite) {
        slot().word.store(SlotWord::make(next_, length, taken_opposite).value, std::memory_order_release);
        data_before_[++next_ % kSlots] = data_end_;
    }
    /// Between try_claim() of more than kInlineBytes and publish().
    void set_checksum(std::uint32_t checksum) { protocol::wire::store_le32(slot().bytes.data() + 4, checksum); }
    /// Ignores a value that is stale or impossible.
    void on_taken(std::uint16_t taken) {
        const auto ahead = static_cast<std::uint16_t>(taken - taken_);
        taken_ += ahead <= unread() ? ahead : 0U;
    }

private:
    [[nodiscard]] std::uint32_t unread() const { return next_ - taken_; }
    [[nodiscard]] Slot& slot() const { return memory_->slots[next_ % kSlots]; }

    [[gnu::noinline]] std::byte* claim_any(std::uint32_t length) {
        if (std::byte* const at = claim_known_room(length); at != nullptr) {
            return at;
        }
        on_taken(static_cast<std::uint16_t>(memory_->taken.load(std::memory_order_acquire)));
        return claim_known_room(length);
    }

    std::byte* claim_known_room(std::uint32_t length) {
        if (unread() == kSlots) {
            return nullptr;
        }
        if (length <= kInlineBytes) {
            return slot().bytes.data();
        }
        if (unread() == 0 && length <= 512) {
            data_end_ = data_before_[next_ % kSlots] = 0;  // so that a quiet pair touches one page of the data
        }
        const std::uint32_t padded = (length + 63U) & ~63U;
        const std::uint32_t left = kDataBytes - data_end_ % kDataBytes;
        const std::uint32_t begin = padded <= left ? data_end_ : data_end_ + left;
        if (begin + padded - data_before_[taken_ % kSlots] > kDataBytes) {
            return nullptr;
        }
        data_end_ = begin + padded;
        protocol::wire::store_le32(slot().bytes.data(), begin % kDataBytes);
        return &memory_->data[begin % kDataBytes];
    }

    RingMemory* memory_;
    std::uint32_t next_ = kFirstSequence;
    std::uint32_t taken_ = kFirstSequence;
    std::uint32_t data_end_ = 0;                       ///< bytes; wraps
    std::array<std::uint32_t, kSlots> data_before_{};  ///< data_end_ as each slot found it
};

class RingReader {
public:
    explicit RingReader(RingMemory& memory) : memory_(&memory), slot_(memory.slots.data()) {}

    /// It announces a packet if is_next().
    [[nodiscard]] SlotWord peek() const {
        __builtin_prefetch(&slot_->bytes.back());  // so that the two lines travel together
        return {slot_->word.load(std::memory_order_acquire)};
    }
    [[nodiscard]] bool is_next(SlotWord word) const { return word.sequence() == next_; }
    /// is_next(peek()) for a ring that seldom has anything.
    [[nodiscard]] bool has_word() const { return is_next({slot_->word.load(std::memory_order_relaxed)}); }
    /// False if no honest writer can have left the ring like this.
    [[nodiscard]] bool is_sound() const {
        const SlotWord word = peek();
        return (is_next(word) || word.sequence() == next_ - kSlots) &&
               memory_->taken.load(std::memory_order_relaxed) == told_;
    }

    /// kInlineBytes may be read here.
    [[nodiscard]] const std::byte* short_packet() const { return slot_->bytes.data(); }
    /// nullptr if the packet would reach outside the ring.
    [[nodiscard]] const std::byte* long_packet(std::uint32_t length) const {
        const std::uint32_t offset =
            *static_cast<const volatile std::uint32_t*>(static_cast<const void*>(short_packet()));
        return offset <= kDataBytes - length ? &memory_->data[offset] : nullptr;
    }
    [[nodiscard]] std::uint32_t checksum() const { return protocol::wire::load_le32(short_packet() + 4); }
    void pop() { slot_ = &memory_->slots[++next_ % kSlots]; }
    /// Gives what has been popped back to the writer.
    void release() { memory_->taken.store(told_ = next_, std::memory_order_release); }
    [[nodiscard]] std::uint32_t taken() const { return next_; }

private:
    RingMemory* memory_;
    const Slot* slot_;
    std::uint32_t next_ = kFirstSequence;
    std::uint32_t told_ = kFirstSequence;
};

}  // namespace bowline::dataplane::host
