#include "dataplane/topics/log_writer.hpp"

#include <algorithm>
#include <cstring>

#include "dataplane/copy_message.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane::topics {

namespace {

constexpr std::size_t kBodyAt = RecordWord::kBytes + RecordWord::kKeyBytes;

}  // namespace

TopicWriter::TopicWriter(std::span<std::byte> memory, const LogShape& shape, std::uint64_t epoch, std::uint64_t first,
                         bool is_stamped)
    : at_(memory.data() + LogShape::kHeaderBytes),
      end_(at_ + shape.segment_bytes()),
      next_number_(first),
      header_(static_cast<LogHeader*>(static_cast<void*>(memory.data()))),
      memory_(memory.data()),
      index_(memory_, shape) {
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
    settle_keys();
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
    settle_keys();  // so that a record that waits is in the newest segment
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

/// They lie in the header's page, behind all that readers know.
inline TopicWriter::Waiting& TopicWriter::waiting(std::uint32_t age) const {
    constexpr std::size_t kAt = LogShape::kHeaderBytes - kWaitingMax * sizeof(Waiting);
    static_assert(sizeof(LogHeader) <= kAt);
    return static_cast<Waiting*>(static_cast<void*>(memory_ + kAt))[(waiting_end_ - age) % kWaitingMax];
}

std::optional<std::uint32_t> TopicWriter::find_slot(std::uint64_t key) {
    settle_keys();
    return index_.find(key);
}

bool TopicWriter::has_key(std::uint64_t key) const {
    for (std::uint32_t age = 1; age <= waiting_count_; ++age) {
        if (protocol::wire::load_le64(waiting(age).record + RecordWord::kBytes) == key) {
            return true;
        }
    }
    return index_.find(key).has_value();
}

void TopicWriter::free_key(std::uint64_t key) {
    if (const std::optional<std::uint32_t> slot = find_slot(key)) {
        index_.remove(*slot);
    }
}

void TopicWriter::free_all_keys() {
    settle_keys();
    for (std::uint32_t slot = view_.keys(); slot-- != 0;) {
        free_key(index_.key_in(slot));
    }
    header_->keyed_end.store(0, std::memory_order_release);
}

[[gnu::always_inline]] inline void TopicWriter::keep_newest(RecordWord word, std::uint64_t key,
                                                            std::span<const std::byte> body, std::uint64_t number) {
    const std::optional<std::uint32_t> known = index_.find(key);
    const std::uint32_t slot = known ? *known : index_.next_slot();
    if (!known && slot == view_.shape().keys_max) {
        return;
    }
    const std::atomic_ref<std::uint64_t> its_number = index_.number_in(slot);
    std::byte* const copy = index_.record_in(slot);
    its_number.store(0, std::memory_order_relaxed);
    std::atomic_thread_fence(std::memory_order_release);
    word_at(copy).store(word.value, std::memory_order_relaxed);
    protocol::wire::store_le64(copy + RecordWord::kBytes, key);
    copy_message(copy + kBodyAt, body.data(), body.size());
    its_number.store(number, std::memory_order_release);
    if (!known) {
        index_.add(slot);
    }
}

[[gnu::always_inline]] inline void TopicWriter::keep_newest(const std::byte* record, std::uint64_t number) {
    const RecordWord word{protocol::wire::load_le32(record)};
    keep_newest(word, protocol::wire::load_le64(record + RecordWord::kBytes), {record + kBodyAt, word.size() - kBodyAt},
                number);
}

[[gnu::always_inline]] inline void TopicWriter::settle_oldest() {
    const Waiting& oldest = waiting(waiting_count_--);
    keep_newest(oldest.record, oldest.number);
}

[[gnu::flatten, gnu::noinline]] void TopicWriter::settle_waiting() {
    while (waiting_count_ != 0) {
        settle_oldest();
    }
    header_->first_waiting.store(0, std::memory_order_release);
}

/// Three steps reach all but 3% of the keys. They may also meet a probe whose record is settled, which does no harm.
[[gnu::always_inline]] inline void TopicWriter::add_waiting(std::uint64_t key, std::uint64_t number) {
    const KeyIndex::Probe probe = index_.begin_probe(key);
    index_.advance(waiting(kWaitingMax / 4).probe);
    index_.advance(waiting(kWaitingMax / 2).probe);
    index_.advance(waiting(kWaitingMax / 4 * 3).probe);
    if (waiting_count_ == kWaitingMax) {
        settle_oldest();
    }
    ++waiting_end_;
    waiting(1) = {at_, number, probe};
    header_->first_waiting.store(waiting(++waiting_count_).number, std::memory_order_release);
}

[[gnu::always_inline]] inline void TopicWriter::extend_keyed_run(std::uint64_t number) {
    if (header_->keyed_end.load(std::memory_order_relaxed) != number) {
        header_->keyed_first.store(number, std::memory_order_relaxed);
    }
    header_->keyed_end.store(number + 1, std::memory_order_release);
}

/// The slot or `first_waiting` comes before the log, which LogView::slots_end() relies on. A record waits only while
/// there is room even if all that wait have new keys, so that the next send need not find that out.
[[gnu::flatten]] std::uint64_t TopicWriter::commit_keyed(RecordWord word, std::uint64_t key,
                                                         std::span<const std::byte> body) {
    protocol::wire::store_le64(at_ + RecordWord::kBytes, key);
    const std::uint64_t number = next_number_;
    if (const std::uint32_t keys = index_.in_use();
        keys >= defers_from_ && keys + kWaitingMax < view_.shape().keys_max) {
        add_waiting(key, number);
    } else {
        settle_keys();
        keep_newest(word, key, body, number);
    }
    extend_keyed_run(number);
    return commit(word);
}

void TopicWriter::restore(const std::byte* record, std::uint64_t number) {
    settle_keys();
    keep_newest(record, number);
    extend_keyed_run(number);
}

void TopicWriter::restore_earlier(const std::byte* record, std::uint64_t number) {
    settle_keys();
    keep_newest(record, number);
}

void TopicWriter::join_keyed_runs(const LogView& earlier) {
    const std::uint64_t end = earlier.header().keyed_end;
    if (header_->keyed_end == 0 || header_->keyed_first == end) {
        header_->keyed_first = earlier.header().keyed_first.load();
        header_->keyed_end = std::max(end, header_->keyed_end.load());
    }
}

std::uint64_t TopicWriter::oldest_keyed() {
    settle_keys();
    std::uint64_t oldest = next_number_;
    for (std::uint32_t slot = 0; slot < view_.keys(); ++slot) {
        const std::uint64_t number = view_.number_in(slot);
        oldest = number != 0 ? std::min(oldest, number) : oldest;
    }
    return oldest;
}

}  // namespace bowline::dataplane::topics
