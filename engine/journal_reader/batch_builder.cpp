#include "engine/journal_reader/batch_builder.hpp"

#include <new>

namespace bowline::engine::journal_reader {

bool BatchBuilder::grow(std::size_t length) try {
    if (bytes_ + length >= payloads_.size()) {
        payloads_.resize((bytes_ + length) * 3 / 2 + 4096);
    }
    if (count_ == numbers_.size()) {
        const std::size_t count = 2 * count_ + 64;
        times_ns_.resize(count);
        keys_.resize(count);
        flags_.resize(count);
        log_indices_.resize(count);
        offsets_.resize(count + 1);
        numbers_.resize(count);  // last, because its size stands for all
    }
    return true;
} catch (const std::bad_alloc&) {
    return false;
}

JournalBatch BatchBuilder::batch() const {
    return {.entry = {.kind = JournalEntry::Kind::message},
            .numbers = {numbers_.data(), count_},
            .times_ns = {times_ns_.data(), count_},
            .keys = {keys_.data(), count_},
            .flags = {flags_.data(), count_},
            .log_indices = {log_indices_.data(), count_},
            .offsets = {offsets_.data(), count_ + 1},
            .payloads = {payloads_.data(), bytes_}};
}

JournalBatch BatchBuilder::batch_of(const JournalEntry& entry) {
    static constexpr std::uint64_t kNoBytes = 0;
    return {.entry = entry, .offsets = {&kNoBytes, 1}};
}

}  // namespace bowline::engine::journal_reader
