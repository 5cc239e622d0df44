#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "processor/processor.hpp"
#include "protocol/check.hpp"
#include "protocol/topics/notices.hpp"
#include "topics/publish/activity.hpp"
#include "topics/publish/restorations.hpp"
#include "topics/publish/subscribers.hpp"
#include "topics/publish/topic_table.hpp"

namespace bowline::topics {

/// Why a topic takes no message.
enum class Refusal : std::uint8_t { none, held, too_large, too_many_keys, journal_failed, closed };

/// Adds a message to a topic: make_room(), write it at `writer.message_of()`, commit().
class MessageWriter {
public:
    using RecordWord = protocol::topics::RecordWord;
    /// The bytes that commit_draft() may need besides the message.
    static constexpr std::size_t kDraftOverhead =
        2 * RecordWord::kBytes + RecordWord::kKeyBytes + RecordWord::kStampBytes;

    MessageWriter(TopicTable& table, Activity& activity, Subscribers& subscribers, Restorations& restorations)
        : table_(table), activity_(activity), subscribers_(subscribers), restorations_(restorations) {}

    [[nodiscard]] Refusal make_room(Topic& topic, std::size_t size, std::optional<std::uint64_t> key) {
        if (topic.gate.is_plain(size) && topic.writer.has_room(RecordWord::of(size, key.has_value())) &&
            (!key || (size <= topic.keyed_message_max && topic.writer.has_room_for_key(*key)))) [[likely]] {
            return Refusal::none;
        }
        return make_any_room(topic, size, key);
    }
    /// Only for a topic without timestamps.
    std::uint64_t commit(Topic& topic, std::size_t size, std::optional<std::uint64_t> key) {
        BOWLINE_DCHECK(!topic.is_stamped);
        return commit_record(topic, RecordWord::of(size, key.has_value()), key);
    }
    /// `stamp` counts only if the topic has timestamps.
    std::uint64_t commit(Topic& topic, std::size_t size, std::optional<std::uint64_t> key, std::int64_t stamp) {
        if (!topic.is_stamped) [[likely]] {
            return commit(topic, size, key);
        }
        const RecordWord word = RecordWord::of(size, key.has_value(), true);
        protocol::wire::store_le64(topic.writer.message_of(word) + size, static_cast<std::uint64_t>(stamp));
        return commit_record(topic, word, key);
    }
    /// commit() for a message that is in a private `record` instead of the log. A reader polls the log's next cache
    /// line, so this does all else first, and then stores the record at once.
    std::uint64_t commit_draft(Topic& topic, std::byte* record, std::size_t size, std::optional<std::uint64_t> key,
                               std::int64_t stamp) {
        const RecordWord word = topic.word_for(size, key.has_value());
        const std::uint64_t number = topic.writer.next_number();
        processor::prefetch_record_for_writing(topic.writer.next_record());
        protocol::wire::store_le32(record, word.value);
        std::byte* end = record + word.message_offset() + size;
        if (topic.is_stamped) {
            protocol::wire::store_le64(end, static_cast<std::uint64_t>(stamp));
            end += RecordWord::kStampBytes;
        }
        protocol::wire::store_le32(end, 0);  // the padding
        if (key) {
            protocol::wire::store_le64(record + RecordWord::kBytes, *key);
            topic.writer.restore(record, number);
        }
        append(topic, record, {word.size(), 1});
        return number;
    }
    /// Copies and commits a message of a topic with timestamps. make_room() must have counted Notices::kBytes too.
    std::uint64_t commit_with_notices(Topic& topic, std::span<const std::byte> message, std::int64_t stamp,
                                      const protocol::topics::Notices& notices);

    /// See TopicWriter::skip(). Only for a plain topic without a journal.
    [[nodiscard]] Refusal skip(Topic& topic, std::uint64_t count);

    /// These two add the last message of a key (R48). Its record has `stamp` in any topic: see Starts::allow_stamps().
    [[nodiscard]] Refusal make_room_to_retire(Topic& topic, std::size_t size);
    std::uint64_t retire(Topic& topic, std::uint64_t key, std::span<const std::byte> message, std::int64_t stamp);
    /// Call before committing a message of that key which gets no slot, so that no older one counts as its newest.
    void free_key(Topic& topic, std::uint64_t key);

    /// For a replica: where a whole record goes, to be followed by commit_record(). nullptr while the topic is held.
    [[nodiscard]] std::byte* reserve(Topic& topic, RecordWord word) {
        return topic.writer.has_room(word) || begin_segment(topic)
                   ? topic.writer.message_of(word) - word.message_offset()
                   : nullptr;
    }
    /// With `key`, the record also becomes the newest of that.
    std::uint64_t commit_record(Topic& topic, RecordWord word, std::optional<std::uint64_t> key) {
        const std::uint64_t number = key ? topic.writer.commit_keyed(word, *key) : topic.writer.commit(word);
        activity_.on_message(topic);
        return number;
    }
    /// For a caller that has committed a record to the topic's log itself.
    void tell_readers(Topic& topic) { activity_.on_message(topic); }
    /// See TopicWriter::append(). There is room for the first.
    void append(Topic& topic, const std::byte* records, protocol::topics::RunSize run) {
        topic.writer.append({records, run.bytes}, run.count);
        activity_.on_message(topic);
    }

private:
    /// Returns false if the topic is held.
    static bool begin_segment(Topic& topic);
    Refusal make_any_room(Topic& topic, std::size_t size, std::optional<std::uint64_t> key);

    TopicTable& table_;
    Activity& activity_;
    Subscribers& subscribers_;
    Restorations& restorations_;
};

}  // namespace bowline::topics
