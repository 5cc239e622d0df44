#pragma once

#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "protocol/topics/frames.hpp"

/// A topic's log in memory: a header, a ring of segments, and the newest record of each key. One thread writes, and any
/// number of threads and processes read. The writer waits for none of them: a reader copies, then checks that the
/// bytes were still valid.
namespace bowline::dataplane::topics {

using protocol::topics::kKeysMax;
using protocol::topics::RecordWord;
using protocol::topics::TopicId;

inline constexpr std::size_t kSegments = 64;
inline constexpr std::size_t kHistoryBytesMin = std::size_t{64} << 10U;
inline constexpr std::size_t kHistoryBytesMax = kSegments * protocol::topics::kRecordBytesMax;
inline constexpr std::uint32_t kKeyedMessageMax = 65'536;

/// The sizes that a log is made with.
struct LogShape {
    static constexpr std::size_t kHeaderBytes = 4096;

    [[nodiscard]] bool is_valid() const {
        return std::has_single_bit(history_bytes) && history_bytes >= kHistoryBytesMin &&
               history_bytes <= kHistoryBytesMax && keys_max <= kKeysMax &&
               keyed_message_max <= kKeyedMessageMax + RecordWord::kStampBytes;
    }
    [[nodiscard]] std::size_t segment_bytes() const { return history_bytes / kSegments; }
    /// A segment keeps room for the word that ends it.
    [[nodiscard]] std::size_t message_max() const { return segment_bytes() - 16; }
    [[nodiscard]] std::size_t slot_bytes() const { return RecordWord::of(keyed_message_max, true).size(); }
    /// Words of room for the writer's hash table of keys, which lies here so that it costs nothing until it is used.
    [[nodiscard]] std::size_t index_places() const { return std::bit_ceil(2 * std::size_t{keys_max} + 1); }

    [[nodiscard]] std::size_t numbers_at() const { return kHeaderBytes + history_bytes; }
    [[nodiscard]] std::size_t index_at() const { return numbers_at() + 8 * std::size_t{keys_max}; }
    [[nodiscard]] std::size_t slots_at() const { return index_at() + 4 * index_places(); }
    [[nodiscard]] std::size_t bytes() const { return slots_at() + keys_max * slot_bytes(); }

    std::uint32_t history_bytes = 0;
    std::uint32_t keys_max = 0;
    std::uint32_t keyed_message_max = 0;  ///< with its timestamp
};

/// A *position* counts the bytes of the ring since the log began. Segments are counted likewise.
struct LogHeader {
    static constexpr std::uint64_t kMagic = 0x3163'6970'6F74'6C42;  // "Bltopic1"
    /// "Bltopic2", for a log whose records have timestamps. Releases up to 0.3.0 do not read it.
    static constexpr std::uint64_t kStampedMagic = 0x3263'6970'6F74'6C42;

    std::uint64_t magic;
    std::uint64_t epoch;
    LogShape shape;

    // Read after every copy, and written once per segment.
    alignas(128) std::atomic<std::uint64_t> tail;  ///< the position before which the ring is overwritten
    std::atomic<std::uint64_t> segment;            ///< the one that is being written
    std::atomic<std::uint32_t> is_active;          ///< see ActivityRing and LogView::activity()

    alignas(128) std::atomic<std::uint64_t> next_number;
    std::atomic<std::uint32_t> keys;  ///< the slots that have ever been used
    /// The latest run of numbers whose messages all have keys. Releases up to 0.3.0 leave both 0.
    std::atomic<std::uint64_t> keyed_first;
    std::atomic<std::uint64_t> keyed_end;
    std::atomic<std::uint32_t> free_slots;  ///< among `keys`
    std::uint32_t first_free;               ///< the writer's: a slot plus one, or 0
    /// The first message that is not in the slot of its key yet; 0: none. Always 0 in a log of another process.
    std::atomic<std::uint64_t> first_waiting;

    alignas(128) std::array<std::atomic<std::uint64_t>, kSegments> first_numbers;
    std::atomic<std::uint32_t> has_moved;        ///< see mark_as_moved()
    std::atomic<std::uint32_t> has_some_stamps;  ///< whatever its magic number says
};
static_assert(sizeof(LogHeader) <= LogShape::kHeaderBytes);

/// The word of a record that another thread or process may just have written.
[[nodiscard]] inline RecordWord load_word(const std::byte* at) {
    return {
        static_cast<const std::atomic<std::uint32_t>*>(static_cast<const void*>(at))->load(std::memory_order_acquire)};
}

/// A reader's handle to a log. It has its own copy of the shape, since another process may have written the header.
class LogView {
public:
    LogView() = default;
    /// Nothing unless `memory` holds a whole log of that epoch.
    [[nodiscard]] static std::optional<LogView> of(std::span<const std::byte> memory, std::uint64_t epoch) {
        if (memory.size() < LogShape::kHeaderBytes) {
            return std::nullopt;
        }
        LogView view;
        view.memory_ = memory.data();
        const LogShape& shape = view.header().shape;
        view.shape_ = {protocol::wire::read_once(shape.history_bytes), protocol::wire::read_once(shape.keys_max),
                       protocol::wire::read_once(shape.keyed_message_max)};
        const std::uint64_t magic = view.header().magic;
        const bool is_good = (magic == LogHeader::kMagic || magic == LogHeader::kStampedMagic) &&
                             view.header().epoch == epoch && view.shape_.is_valid() &&
                             view.shape_.bytes() <= memory.size();
        return is_good ? std::optional(view) : std::nullopt;
    }

    explicit operator bool() const { return memory_ != nullptr; }
    [[nodiscard]] const LogShape& shape() const { return shape_; }
    [[nodiscard]] const LogHeader& header() const { return at<LogHeader>(0); }
    [[nodiscard]] std::uint64_t next_number() const { return header().next_number.load(std::memory_order_acquire); }
    /// The first number of a segment that is in the ring.
    [[nodiscard]] std::uint64_t first_number(std::uint64_t segment) const {
        return header().first_numbers[segment % kSegments].load(std::memory_order_acquire);
    }
    /// Exact for the writer, and a recent value for others.
    [[nodiscard]] std::uint64_t oldest_number() const {
        return first_number(header().tail.load(std::memory_order_acquire) / shape_.segment_bytes());
    }
    /// Likewise the first number in the newer half of the ring.
    [[nodiscard]] std::uint64_t middle_number() const {
        const std::uint64_t segment = header().segment.load(std::memory_order_acquire);
        return first_number(segment < kSegments / 2 ? 0 : segment + 1 - kSegments / 2);
    }
    /// Read this before finding that there is no more, to know that the ActivityRing will tell of more.
    [[nodiscard]] bool is_polled() const { return header().is_active.load(std::memory_order_acquire) % 2 != 0; }
    /// It has had a message lately. Releases up to 0.5.0 poll it for all that time.
    [[nodiscard]] bool is_active() const { return header().is_active.load(std::memory_order_acquire) != 0; }
    /// 0 unless it is active. Then it changes about every 100 ms, which gives cursors a clock.
    [[nodiscard]] std::uint32_t activity() const {
        const std::uint32_t word = header().is_active.load(std::memory_order_acquire);
        return word != 0 ? word | 1U : 0;
    }
    [[nodiscard]] bool is_stamped() const { return header().magic == LogHeader::kStampedMagic; }
    [[nodiscard]] bool may_have_stamps() const { return is_stamped() || header().has_some_stamps != 0; }
    /// Whether all messages from `first` to before `end` are known to have keys.
    [[nodiscard]] bool has_only_keyed(std::uint64_t first, std::uint64_t end) const {
        return header().keyed_end.load(std::memory_order_acquire) >= end &&
               header().keyed_first.load(std::memory_order_relaxed) <= first;
    }

    [[nodiscard]] const std::byte* ring(std::uint64_t position) const {
        return memory_ + LogShape::kHeaderBytes + (position & (shape_.history_bytes - 1));
    }
    /// Call after reading the ring from `position` on: whether what was read was still there.
    [[nodiscard]] bool has_kept(std::uint64_t position) const {
        std::atomic_thread_fence(std::memory_order_acquire);
        return header().tail.load(std::memory_order_relaxed) <= position;
    }

    /// Each key has its newest message before this number in its slot, or a later one. The log has the rest.
    [[nodiscard]] std::uint64_t slots_end() const {
        const std::uint64_t next = next_number();
        const std::uint64_t waiting = header().first_waiting.load(std::memory_order_acquire);
        return waiting != 0 && waiting < next ? waiting : next;
    }
    [[nodiscard]] std::uint32_t keys() const {
        const std::uint32_t keys = header().keys.load(std::memory_order_acquire);
        return keys < shape_.keys_max ? keys : shape_.keys_max;
    }
    /// Those of the keys() slots that are not free.
    [[nodiscard]] std::uint32_t keys_in_use() const {
        const std::uint32_t unused = header().free_slots.load(std::memory_order_acquire);
        return keys() - unused;
    }
    /// The number of the record in a key's slot; 0 while it is being replaced, or is free.
    [[nodiscard]] std::uint64_t number_in(std::uint32_t slot) const {
        return at<std::atomic<std::uint64_t>>(shape_.numbers_at() + 8 * std::size_t{slot})
            .load(std::memory_order_acquire);
    }
    [[nodiscard]] const std::byte* slot(std::uint32_t slot) const {
        return memory_ + shape_.slots_at() + slot * shape_.slot_bytes();
    }

private:
    template <typename Type>
    [[nodiscard]] const Type& at(std::size_t offset) const {
        return *static_cast<const Type*>(static_cast<const void*>(memory_ + offset));
    }

    const std::byte* memory_ = nullptr;
    LogShape shape_;
};

}  // namespace bowline::dataplane::topics
