#include "topics/replicas/submit/backlog.hpp"

#include <algorithm>
#include <utility>

#include "protocol/topics/records.hpp"

namespace bowline::topics::replicas {

void Backlog::seek(std::uint64_t from) {
    // The reader may have stood at the end of a segment that has been used again since.
    if (std::exchange(next_, from) != from || (reader_->has_next() && reader_->record() == nullptr)) {
        reader_->read(log_.writer.view(), {.first = from});
    }
}

std::uint64_t Backlog::mark(std::uint64_t stamp) {
    const auto word = protocol::topics::RecordWord::of(0, false);
    marked_ = log_.writer.message_of(word) - word.message_offset();
    marked_number_ = log_.writer.next_number();
    return stamp | kStampOfOtherEpoch;
}

void Backlog::unmark() {
    std::byte* const record = std::exchange(marked_, nullptr);
    if (record != nullptr && marked_number_ >= log_.writer.view().oldest_number()) {
        const protocol::topics::RecordWord word = protocol::topics::word_of(record);
        std::byte* const at = record + word.message_offset() + word.length();
        protocol::wire::store_le64(at, protocol::wire::load_le64(at) & ~kStampOfOtherEpoch);
    }
}

void Backlog::withdraw(std::uint64_t first, std::uint64_t last) {
    withdrawn_[first] = std::max(withdrawn_[first], last);
}

std::optional<std::pair<std::uint64_t, std::uint64_t>> Backlog::take_skipped(std::uint64_t number) {
    if (skipped_.empty() || skipped_.begin()->first > number) {
        return std::nullopt;
    }
    const auto range = skipped_.extract(skipped_.begin());
    return std::pair(range.key(), range.mapped());
}

Backlog::Wanted Backlog::wanted(std::uint64_t from, std::uint64_t expired_ns, std::size_t ranges_max) {
    for (const auto& [first, last] : std::exchange(skipped_, {})) {
        withdraw(first, last);
    }
    const auto has_expired = [expired_ns](std::uint64_t sent_ns) { return sent_ns <= expired_ns; };
    Wanted wanted{.first = from};
    for (std::uint64_t before = 0; std::exchange(before, wanted.first) != wanted.first;) {
        for (; !withdrawn_.empty() && withdrawn_.begin()->first <= wanted.first; withdrawn_.erase(withdrawn_.begin())) {
            wanted.first = std::max(wanted.first, withdrawn_.begin()->second + 1);
        }
        if (const std::uint64_t good = expired_ns != 0 ? pass_while(wanted.first, has_expired) : 0;
            good > wanted.first) {
            wanted = {.first = good, .has_expired = true};
        }
    }
    while (!withdrawn_.empty()) {
        if (!skipped_.empty() && withdrawn_.begin()->first <= skipped_.rbegin()->second + 1) {
            skipped_.rbegin()->second = std::max(skipped_.rbegin()->second, withdrawn_.begin()->second);
            withdrawn_.erase(withdrawn_.begin());
        } else if (skipped_.size() != ranges_max) {
            skipped_.insert(skipped_.end(), withdrawn_.extract(withdrawn_.begin()));
        } else {
            break;
        }
    }
    wanted.end = withdrawn_.empty() ? 0 : withdrawn_.begin()->first;
    return wanted;
}

}  // namespace bowline::topics::replicas
