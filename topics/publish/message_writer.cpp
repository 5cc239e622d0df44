#include "topics/publish/message_writer.hpp"

#include <algorithm>

#include "protocol/mutant.hpp"

namespace bowline::topics {

[[gnu::noinline]] Refusal MessageWriter::make_any_room(Topic& topic, std::size_t size,
                                                       std::optional<std::uint64_t> key) {
    const auto grant = [&] {
        if (topic.gate.times_next_send()) [[unlikely]] {
            topic.gate.begin_timing(topic.writer.next_number(), table_.now());
        }
        return Refusal::none;
    };
    if (topic.gate.is_sealed()) {
        return Refusal::closed;
    }
    if (size > topic.message_max || (key && size > topic.keyed_message_max)) {
        return Refusal::too_large;
    }
    if (key && !topic.writer.has_room_for_key(*key) && !topic.is_private()) {  // a submitter's replicas keep its keys
        if (topic.stage == nullptr) {
            return Refusal::too_many_keys;
        }
        topic.replica.has_slotless_keys = true;  // restored keys have taken the room since the stage accepted this one
        free_key(topic, *key);
    }
    if (topic.writer.has_room(topic.word_for(size, key.has_value()))) {
        return grant();
    }
    if (topic.replica.is_withheld) {
        return Refusal::held;
    }
    if (topic.journal != nullptr && topic.taken != nullptr && !topic.journal->may_skip &&
        topic.journal->state == JournalLink::State::failed) {
        if (!protocol::mutated("r20_refusal_forgotten")) {
            topic.writer.end_segment();  // or a shorter message would still fit
        }
        return Refusal::journal_failed;
    }
    const bool awaits_journal = topic.taken != nullptr && *topic.taken < topic.writer.oldest_after_segment() - 1 &&
                                !protocol::mutated("r21_journal_overrun");
    if (subscribers_.is_held(topic, topic.writer.oldest_after_segment()) || awaits_journal) {
        topic.gate.count_refusal();
        return Refusal::held;
    }
    topic.begin_segment();
    return grant();
}

[[gnu::noinline]] std::uint64_t MessageWriter::commit_with_notices(Topic& topic, std::span<const std::byte> message,
                                                                   std::int64_t stamp,
                                                                   const protocol::topics::Notices& notices) {
    const RecordWord word = RecordWord::of_submission(message.size(), false, protocol::topics::Notices::kBytes);
    BOWLINE_DCHECK(topic.is_stamped && topic.writer.has_room(word));
    std::byte* const end = std::copy_n(message.data(), message.size(), topic.writer.message_of(word));
    protocol::wire::store_le64(end, static_cast<std::uint64_t>(stamp));
    notices.store(end + RecordWord::kStampBytes);
    return commit_record(topic, word, std::nullopt);
}

[[gnu::noinline]] Refusal MessageWriter::skip(Topic& topic, std::uint64_t count) {
    BOWLINE_DCHECK(topic.journal == nullptr && !topic.is_replicated());
    if (topic.gate.is_sealed()) {
        return Refusal::closed;
    }
    if (subscribers_.is_held(topic, topic.writer.next_number()) && !protocol::mutated("r17_skip_overruns_holder")) {
        topic.gate.count_refusal();
        return Refusal::held;
    }
    topic.early_times.mark(table_.now(topic.born()) - topic.born(), topic.writer.next_number());
    topic.writer.skip(count);
    topic.writer.end_segment();  // an overrun cursor goes to the newest message, so the next one waits for holders
    activity_.on_message(topic);
    return Refusal::none;
}

[[gnu::noinline]] Refusal MessageWriter::make_room_to_retire(Topic& topic, std::size_t size) {
    const std::size_t besides = RecordWord::kKeyBytes + protocol::topics::Submission::kBytesMax +
                                (topic.is_stamped ? 0 : RecordWord::kStampBytes);
    return size > topic.keyed_message_max ? Refusal::too_large : make_any_room(topic, size + besides, std::nullopt);
}

/// The record does not count as keyed for LogView::has_only_keyed(), so a snapshot that leaves it out reports a gap.
[[gnu::noinline]] std::uint64_t MessageWriter::retire(Topic& topic, std::uint64_t key,
                                                      std::span<const std::byte> message, std::int64_t stamp) {
    using protocol::topics::Submission;
    const RecordWord word = RecordWord::of_submission(message.size(), true, Submission::kBytesMax);
    BOWLINE_DCHECK(topic.writer.has_room(word));
    protocol::wire::store_le64(topic.writer.message_of(word) - RecordWord::kKeyBytes, key);
    std::byte* const end = std::copy_n(message.data(), message.size(), topic.writer.message_of(word));
    protocol::wire::store_le64(end, static_cast<std::uint64_t>(stamp));
    protocol::wire::store_le16(std::fill_n(end + RecordWord::kStampBytes, Submission::kRetirementOffset, std::byte{}),
                               Submission::kRetirement);
    free_key(topic, key);
    return commit_record(topic, word, std::nullopt);
}

[[gnu::noinline]] void MessageWriter::free_key(Topic& topic, std::uint64_t key) {
    restorations_.leave_out(topic, key);
    if (!protocol::mutated("r48_slot_kept")) {
        topic.writer.free_key(key);
    }
}

bool MessageWriter::begin_segment(Topic& topic) {
    if (*topic.taken < topic.writer.oldest_after_segment() - 1) {
        return false;
    }
    topic.begin_segment();
    return true;
}

}  // namespace bowline::topics
