#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <vector>

#include "bowline/journal.hpp"
#include "bowline/result.hpp"
#include "protocol/topics/records.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::engine::journal_reader {

/// To copy this takes a few moves, whereas GCC clears a new entry with a string instruction, which is slow to start.
inline constexpr JournalEntry kEmptyEntry = {};

/// Makes an empty entry that of a well-formed record, without the fields that its batch supplies. An entry is filled
/// where it is returned, because a copy of fields that have just been stored stalls the processor.
inline void describe_record(JournalEntry& entry, const std::byte* record, std::uint64_t number) {
    const protocol::topics::RecordWord word = protocol::topics::word_of(record);
    const std::byte* const message = record + word.message_offset();
    entry.kind = JournalEntry::Kind::message;
    entry.number = entry.last = number;
    entry.bytes = {message, word.length()};
    if (word.is_keyed()) {
        entry.key.emplace(protocol::wire::load_le64(record + protocol::topics::RecordWord::kBytes));
    }
    if (word.is_stamped()) {
        const auto sent_ns = static_cast<std::int64_t>(protocol::wire::load_le64(message + word.length()));
        entry.send_time.emplace(std::chrono::nanoseconds(sent_ns));
    }
}

inline Error empty_batch_error() { return {Error::Kind::misuse, "a batch must have room for at least 1 message"}; }

/// The arrays of a JournalBatch. They keep their memory from one batch to the next.
class BatchBuilder {
public:
    void begin(std::size_t messages_max) {
        messages_max_ = messages_max;
        count_ = bytes_ = 0;
    }
    [[nodiscard]] bool is_empty() const { return count_ == 0; }
    [[nodiscard]] bool is_full() const { return count_ >= messages_max_ || bytes_ >= kPayloadBytesMax; }

    /// Returns false, and adds nothing, if there is no memory for the record.
    [[nodiscard]] bool add(const std::byte* record, std::uint64_t number, std::int64_t time_ns, std::uint32_t log) {
        const protocol::topics::RecordWord word = protocol::topics::word_of(record);
        const std::size_t length = word.length();
        if ((count_ == numbers_.size() || bytes_ + length >= payloads_.size()) && !grow(length)) [[unlikely]] {
            return false;
        }
        numbers_[count_] = number;
        times_ns_[count_] = time_ns;
        keys_[count_] = protocol::topics::key_of(record).value_or(0);
        log_indices_[count_] = log;
        std::memcpy(&payloads_[bytes_], record + word.message_offset(), length);
        bytes_ += length;
        offsets_[count_ + 1] = bytes_;
        flags_[count_++] = static_cast<std::uint8_t>(
            (word.is_keyed() ? JournalBatch::kHasKey : 0) | (word.is_stamped() ? JournalBatch::kHasSendTime : 0) |
            (protocol::topics::retires_key(record) ? JournalBatch::kRetiresKey : 0));
        return true;
    }

    /// The messages that were added. There is at least one.
    [[nodiscard]] JournalBatch batch() const;
    /// A batch without messages.
    [[nodiscard]] static JournalBatch batch_of(const JournalEntry& entry);

private:
    static constexpr std::size_t kPayloadBytesMax = std::size_t{16} << 20U;

    [[nodiscard]] bool grow(std::size_t length);

    std::size_t messages_max_ = 0;
    std::size_t count_ = 0;
    std::size_t bytes_ = 0;
    std::vector<std::uint64_t> numbers_;
    std::vector<std::int64_t> times_ns_;
    std::vector<std::uint64_t> keys_;
    std::vector<std::uint8_t> flags_;
    std::vector<std::uint32_t> log_indices_;
    std::vector<std::uint64_t> offsets_;
    std::vector<std::byte> payloads_;
};

}  // namespace bowline::engine::journal_reader
