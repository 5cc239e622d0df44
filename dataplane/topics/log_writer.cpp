#include "dataplane/topics/log_writer.hpp"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include "dataplane/copy_message.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane::topics {

namespace {

/// The bucket of a key among `buckets`, which is not 0.
std::uint32_t bucket_of(std::uint64_t key, std::uint32_t buckets) {
    // Keys are often symbols packed into a word, so all of its bytes have to count.
    std::uint64_t hash = key * 0x9E37'79B9'7F4A'7C15U;
    hash = (hash ^ hash >> 32U) * 0x9E37'79B9'7F4A'7C15U >> 32U;
    const std::uint32_t mask = UINT32_MAX >> std::countl_zero(buckets);
    const std::uint32_t bucket = static_cast<std::uint32_t>(hash) & mask;
    return bucket < buckets ? bucket : bucket & mask >> 1U;
}

}  // namespace

TopicWriter::TopicWriter(std::span<std::byte> memory, const LogShape& shape, std::uint64_t epoch, std::uint64_t first,
                         bool is_stamped)
    : at_(memory.data() + LogShape::kHeaderBytes),
      end_(at_ + shape.segment_bytes()),
      next_number_(first),
      header_(static_cast<LogHeader*>(static_cast<void*>(memory.data()))),
      memory_(memory.data()),
      index_(memory_ + shape.index_at()),
      slots_(memory_ + shape.slots_at()),
      slot_bytes_(shape.slot_bytes()) {
    header_->magic = is_stamped ? LogHeader::kStampedMagic : LogHeader::kMagic;
    header_->epoch = epoch;
    header_->shape = shape;
    header_->first_numbers[0].store(first, std::memory_order_relaxed);
    header_->next_number.store(first, std::memory_order_release);
    view_ = LogView::of(memory, epoch).value_or(LogView());
    BOWLINE_CHECK(static_cast<bool>(view_));
}

void TopicWriter::begin_at(std::uint64_t first) {
    BOWLINE_CHECK(next_number_ == view_.first_number(0));
    next_number_ = first;
    end_ = at_ + view_.shape().segment_bytes();
    header_->first_numbers[0].store(first, std::memory_order_relaxed);
    header_->next_number.store(first, std::memory_order_release);
}

/// It goes a whole lap ahead, and no word leads a cursor there. A cursor that sees the new next number can find it.
void TopicWriter::skip(std::uint64_t count) {
    const std::size_t bytes = view_.shape().segment_bytes();
    header_->tail.store((segment_ + 1) * bytes, std::memory_order_relaxed);
    std::atomic_thread_fence(std::memory_order_release);
    segment_ += kSegments;
    next_number_ += count;
    at_ = memory_ + LogShape::kHeaderBytes + segment_ % kSegments * bytes;
    end_ = at_ + bytes;
    word_at(at_).store(0, std::memory_order_relaxed);
    for (std::atomic<std::uint64_t>& first : header_->first_numbers) {
        first.store(next_number_, std::memory_order_release);
    }
    header_->segment.store(segment_, std::memory_order_release);
    header_->next_number.store(next_number_, std::memory_order_release);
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

std::optional<std::uint32_t> TopicWriter::find_slot(std::uint64_t key) const {
    const std::uint32_t keys = header_->keys.load(std::memory_order_relaxed);
    for (std::uint32_t next = keys != 0 ? head_of(bucket_of(key, keys)) : 0; next != 0; next = link_of(next - 1)) {
        if (key_in(next - 1) == key) {
            return next - 1;
        }
    }
    return std::nullopt;
}

inline std::atomic_ref<std::uint64_t> TopicWriter::number_at(std::uint32_t slot) const {
    return std::atomic_ref(
        *static_cast<std::uint64_t*>(static_cast<void*>(memory_ + view_.shape().numbers_at() + 8 * std::size_t{slot})));
}

void TopicWriter::free_key(std::uint64_t key) {
    const std::optional<std::uint32_t> slot = find_slot(key);
    if (!slot) {
        return;
    }
    std::uint32_t* link = &head_of(bucket_of(key, view_.keys()));
    while (*link != *slot + 1) {
        link = &link_of(*link - 1);
    }
    *link = link_of(*slot);
    link_of(*slot) = std::exchange(header_->first_free, *slot + 1);
    number_at(*slot).store(0, std::memory_order_release);
    header_->free_slots.store(header_->free_slots + 1, std::memory_order_release);
}

void TopicWriter::free_all_keys() {
    for (std::uint32_t slot = view_.keys(); slot-- != 0;) {
        free_key(key_in(slot));
    }
    header_->keyed_end.store(0, std::memory_order_release);
}

/// A slot that is new brings a bucket with its number. That takes its share of the one bucket that it divides.
[[gnu::noinline]] void TopicWriter::add_to_index(std::uint32_t slot) {
    if (header_->first_free != 0) {
        header_->first_free = link_of(slot);
        link_of(slot) = std::exchange(head_of(bucket_of(key_in(slot), view_.keys())), slot + 1);
        header_->free_slots.store(header_->free_slots - 1, std::memory_order_release);
        return;
    }
    link_of(slot) = slot != 0 ? std::exchange(head_of(slot - std::bit_floor(slot)), 0U) : 0;
    for (std::uint32_t next = slot + 1; next != 0;) {
        std::uint32_t& head = head_of(bucket_of(key_in(next - 1), slot + 1));
        const std::uint32_t following = std::exchange(link_of(next - 1), head);
        head = std::exchange(next, following);
    }
    header_->keys.store(slot + 1, std::memory_order_release);
}

[[gnu::always_inline]] inline void TopicWriter::keep_newest(const std::byte* record, RecordWord word,
                                                            std::uint64_t number) {
    const std::optional<std::uint32_t> known = find_slot(protocol::wire::load_le64(record + RecordWord::kBytes));
    const std::uint32_t slot = known ? *known : header_->first_free != 0 ? header_->first_free - 1 : view_.keys();
    if (!known && slot == view_.shape().keys_max) {
        return;
    }
    const std::atomic_ref<std::uint64_t> its_number = number_at(slot);
    std::byte* const copy = slots_ + slot * slot_bytes_;
    its_number.store(0, std::memory_order_relaxed);
    std::atomic_thread_fence(std::memory_order_release);
    word_at(copy).store(word.value, std::memory_order_relaxed);
    copy_message(copy + RecordWord::kBytes, record + RecordWord::kBytes, word.size() - RecordWord::kBytes);
    its_number.store(number, std::memory_order_release);
    if (!known) {
        add_to_index(slot);
    }
}

[[gnu::always_inline]] inline void TopicWriter::extend_keyed_run(std::uint64_t number) {
    if (header_->keyed_end.load(std::memory_order_relaxed) != number) {
        header_->keyed_first.store(number, std::memory_order_relaxed);
    }
    header_->keyed_end.store(number + 1, std::memory_order_release);
}

/// The slot comes before the log, so whoever has seen a number finds it, or a later one, among the keys.
[[gnu::flatten]] std::uint64_t TopicWriter::commit_keyed(RecordWord word, std::uint64_t key) {
    protocol::wire::store_le64(at_ + RecordWord::kBytes, key);
    const std::uint64_t number = next_number_;
    keep_newest(at_, word, number);
    extend_keyed_run(number);
    return commit(word);
}

void TopicWriter::restore(const std::byte* record, std::uint64_t number) {
    keep_newest(record, {protocol::wire::load_le32(record)}, number);
    extend_keyed_run(number);
}

void TopicWriter::restore_earlier(const std::byte* record, std::uint64_t number) {
    keep_newest(record, {protocol::wire::load_le32(record)}, number);
}

void TopicWriter::join_keyed_runs(const LogView& earlier) {
    const std::uint64_t end = earlier.header().keyed_end;
    if (header_->keyed_end == 0 || header_->keyed_first == end) {
        header_->keyed_first = earlier.header().keyed_first.load();
        header_->keyed_end = std::max(end, header_->keyed_end.load());
    }
}

std::uint64_t TopicWriter::oldest_keyed() const {
    std::uint64_t oldest = next_number_;
    for (std::uint32_t slot = 0; slot < view_.keys(); ++slot) {
        const std::uint64_t number = view_.number_in(slot);
        oldest = number != 0 ? std::min(oldest, number) : oldest;
    }
    return oldest;
}

}  // namespace bowline::dataplane::topics
