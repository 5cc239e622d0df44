// Part of TopicCursor: the newest message of each key, by rising number (R18).
#include <algorithm>
#include <atomic>
#include <functional>

#include "dataplane/topics/cursor.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::topics {

namespace {

/// An entry of the scratch memory is a number, counted from the round's first, and then a slot.
constexpr unsigned kSlotBits = 21;
static_assert(kKeysMax <= 1U << kSlotBits);
constexpr std::uint64_t kRoundNumbersMax = std::uint64_t{1} << (64U - kSlotBits);
constexpr std::uint32_t kSlotsPerStep = 1024;

}  // namespace

void TopicCursor::begin_snapshot(std::uint64_t end) {
    state_ = State::snapshot;
    snapshot_ = {.end = end, .round_first = number_};
}

/// Sorting all keys would take much memory for each cursor. So each round picks out the lowest numbers that fit, in a
/// heap, and looks at a limited number of slots in one step.
void TopicCursor::choose_slots() {
    const std::uint64_t first = snapshot_.round_first;
    const std::uint64_t count = std::min(snapshot_.end - first, kRoundNumbersMax);
    const std::uint32_t keys = log_.keys();
    const auto begin = scratch_.begin();
    auto end = begin + snapshot_.chosen;
    for (const std::uint32_t last = std::min(keys, snapshot_.looked + kSlotsPerStep); snapshot_.looked < last;
         ++snapshot_.looked) {
        const std::uint64_t offset = log_.number_in(snapshot_.looked) - first;
        const std::uint64_t entry = offset << kSlotBits | snapshot_.looked;
        if (offset >= count || (end == scratch_.end() && entry > *begin)) {
            continue;
        }
        if (end == scratch_.end()) {
            std::pop_heap(begin, end--);
        }
        *end++ = entry;
        std::push_heap(begin, end);
    }
    snapshot_.chosen = static_cast<std::uint32_t>(end - begin);
    if (snapshot_.looked >= keys) {
        snapshot_.round_end = first + (end == scratch_.end() ? (*begin >> kSlotBits) + 1 : count);
        std::make_heap(begin, end, std::greater());
    }
}

/// A slot that changes meanwhile is left out: its new record comes after the snapshot.
[[gnu::noinline]] bool TopicCursor::read_snapshot(std::span<std::byte>& out, std::size_t capacity) {
    if (snapshot_.round_end == 0) {
        const bool is_superseded =
            log_.has_only_keyed(told_, snapshot_.end) || protocol::mutated("r31_unkeyed_superseded");
        passed_ = is_superseded ? protocol::topics::kPassedSuperseded : 0;
        choose_slots();
        return true;
    }
    if (snapshot_.chosen == 0) {
        number_ = snapshot_.round_end;
        number_ == snapshot_.end ? void(state_ = State::seeking) : begin_snapshot(snapshot_.end);
        return true;
    }
    const auto slot = static_cast<std::uint32_t>(scratch_.front() & ((1U << kSlotBits) - 1));
    const std::uint64_t number = snapshot_.round_first + (scratch_.front() >> kSlotBits);
    const std::byte* const record = log_.slot(slot);
    const bool is_there = log_.number_in(slot) == number;
    const RecordWord word = load_word(record);
    const bool is_record = word.is_record() && word.size() <= log_.shape().slot_bytes() && word.size() > piece_at_;
    const bool is_wanted = is_there && (!is_record || piece_at_ != 0 || wants(record, word));
    if (is_wanted && is_record && !may_begin(out, capacity, word)) {
        return false;
    }
    const std::size_t length = is_wanted && is_record ? copy_piece(out, record, word) : 0;
    std::atomic_thread_fence(std::memory_order_acquire);
    if (!is_wanted || log_.number_in(slot) != number) {
        piece_at_ = 0;
        number_ = number + 1;
    } else if (!is_record) {
        state_ = State::broken;
        return true;
    } else if (!finish_piece(out, number, word, length)) {
        return true;
    }
    std::pop_heap(scratch_.begin(), scratch_.begin() + snapshot_.chosen--, std::greater());
    return true;
}

}  // namespace bowline::dataplane::topics
