#include "dataplane/topics/log_writer.hpp"

#include <algorithm>
#include <cstring>

#include "protocol/check.hpp"

namespace bowline::dataplane::topics {

TopicWriter::TopicWriter(std::span<std::byte> memory, const LogShape& shape, std::uint64_t epoch, std::uint64_t first)
    : at_(memory.data() + LogShape::kHeaderBytes),
      end_(at_ + shape.segment_bytes()),
      next_number_(first),
      header_(static_cast<LogHeader*>(static_cast<void*>(memory.data()))),
      memory_(memory.data()) {
    header_->magic = LogHeader::kMagic;
    header_->epoch = epoch;
    header_->shape = shape;
    header_->first_numbers[0].store(first, std::memory_order_relaxed);
    header_->next_number.store(first, std::memory_order_release);
    view_ = LogView::of(memory, epoch).value_or(LogView());
    BOWLINE_CHECK(static_cast<bool>(view_));
}

void TopicWriter::begin_segment() {
    const std::size_t bytes = view_.shape().segment_bytes();
    if (++segment_ >= kSegments) {
        header_->tail.store((segment_ + 1 - kSegments) * bytes, std::memory_order_relaxed);
        std::atomic_thread_fence(std::memory_order_release);  // a reader that sees a new byte sees the new tail
    }
    std::byte* const begin = memory_ + LogShape::kHeaderBytes + segment_ % kSegments * bytes;
    word_at(begin).store(0, std::memory_order_relaxed);
    header_->first_numbers[segment_ % kSegments].store(next_number_, std::memory_order_release);
    header_->segment.store(segment_, std::memory_order_release);
    word_at(at_).store(RecordWord::kNextSegment, std::memory_order_release);
    at_ = begin;
    end_ = begin + bytes;
}

std::byte* TopicWriter::place_of(std::uint64_t key) const {
    const std::size_t mask = view_.shape().index_places() - 1;
    // Keys are often symbols packed into a word, so all of its bytes have to count.
    for (std::size_t place = ((key ^ key >> 32U) * 0x9E37'79B9'7F4A'7C15U) >> 40U;; ++place) {
        std::byte* const at = memory_ + view_.shape().index_at() + 4 * (place & mask);
        const std::uint32_t slot = protocol::wire::load_le32(at);
        if (slot == 0 || protocol::wire::load_le64(view_.slot(slot - 1) + RecordWord::kBytes) == key) {
            return at;
        }
    }
}

std::optional<std::uint32_t> TopicWriter::slot_for(std::uint64_t key) const {
    if (const std::uint32_t slot = protocol::wire::load_le32(place_of(key)); slot != 0) {
        return slot - 1;
    }
    return view_.keys() < view_.shape().keys_max ? std::optional(view_.keys()) : std::nullopt;
}

/// The slot comes before the log, so whoever has seen a number finds it, or a later one, among the keys.
std::uint64_t TopicWriter::commit_keyed(RecordWord word, std::uint64_t key) {
    const LogShape& shape = view_.shape();
    std::byte* const place = place_of(key);
    const bool is_new = protocol::wire::load_le32(place) == 0;
    const std::uint32_t slot = is_new ? view_.keys() : protocol::wire::load_le32(place) - 1;
    const std::atomic_ref number(
        *static_cast<std::uint64_t*>(static_cast<void*>(memory_ + shape.numbers_at() + 8 * std::size_t{slot})));
    std::byte* const record = memory_ + shape.slots_at() + slot * shape.slot_bytes();
    protocol::wire::store_le64(at_ + RecordWord::kBytes, key);
    number.store(0, std::memory_order_relaxed);
    std::atomic_thread_fence(std::memory_order_release);
    word_at(record).store(word.value, std::memory_order_relaxed);
    std::memcpy(record + RecordWord::kBytes, at_ + RecordWord::kBytes, word.size() - RecordWord::kBytes);
    number.store(next_number_, std::memory_order_release);
    if (is_new) {
        protocol::wire::store_le32(place, slot + 1);
        header_->keys.store(slot + 1, std::memory_order_release);
    }
    return commit(word);
}

std::uint64_t TopicWriter::oldest_keyed() const {
    std::uint64_t oldest = next_number_;
    for (std::uint32_t slot = 0; slot < view_.keys(); ++slot) {
        oldest = std::min(oldest, view_.number_in(slot));
    }
    return oldest;
}

}  // namespace bowline::dataplane::topics
