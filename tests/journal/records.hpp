#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <vector>

#include "protocol/random.hpp"
#include "protocol/topics/frames.hpp"
#include "protocol/wire/bytes.hpp"

/// Messages that follow from their epoch and number, so that a reader can be checked without keeping them.
namespace bowline::journal::test {

/// Mostly short. Some have a key, some span sectors, and some of those are all zeros.
inline void add_record(std::vector<std::byte>& records, std::uint64_t epoch, std::uint64_t number) {
    using protocol::topics::RecordWord;
    protocol::Random random(epoch * 1'000'003 + number);
    const std::uint64_t choice = random.below(16);
    const RecordWord word = RecordWord::of(random.below(choice < 2 ? 1800 : 40), choice % 4 == 3);
    const std::size_t start = records.size();
    records.resize(start + word.size());
    std::byte* const record = records.data() + start;
    protocol::wire::store_le32(record, word.value);
    const std::size_t end = choice == 0 ? 0 : word.message_offset() + word.length();
    for (std::size_t at = RecordWord::kBytes; at < end; at += 8) {
        const std::uint64_t value = random.next();
        std::memcpy(record + at, &value, end - at < 8 ? end - at : 8);
    }
}

inline std::vector<std::byte> records_of(std::uint64_t epoch, std::uint64_t first, std::uint64_t count) {
    std::vector<std::byte> records;
    for (std::uint64_t number = first; number < first + count; ++number) {
        add_record(records, epoch, number);
    }
    return records;
}

/// One record of `length` bytes of `fill`.
inline std::vector<std::byte> record_of_length(std::size_t length, std::byte fill) {
    const auto word = protocol::topics::RecordWord::of(length, false);
    std::vector<std::byte> record(word.size());
    protocol::wire::store_le32(record.data(), word.value);
    std::memset(record.data() + word.message_offset(), std::to_integer<int>(fill), length);
    return record;
}

inline bool are_equal(std::span<const std::byte> a, std::span<const std::byte> b) {
    return a.size() == b.size() && (a.empty() || std::memcmp(a.data(), b.data(), a.size()) == 0);
}

}  // namespace bowline::journal::test
