#include "topics/publish/message_writer.hpp"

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
    if (key && !topic.writer.has_room_for_key(*key)) {
        return Refusal::too_many_keys;
    }
    if (topic.writer.has_room(topic.word_for(size, key.has_value()))) {
        return grant();
    }
    if (topic.replica.is_withheld) {
        return Refusal::held;
    }
    if (topic.journal != nullptr && topic.taken != nullptr && !topic.journal->may_skip &&
        topic.journal->state == JournalLink::State::failed) {
        if (!protocol::mutated(protocol::Mutant::r20_refusal_forgotten)) {
            topic.writer.end_segment();  // or a shorter message would still fit
        }
        return Refusal::journal_failed;
    }
    const bool awaits_journal = topic.taken != nullptr && *topic.taken < topic.writer.oldest_after_segment() - 1 &&
                                !protocol::mutated(protocol::Mutant::r21_journal_overrun);
    if (subscribers_.is_held(topic) || awaits_journal) {
        topic.gate.count_refusal();
        return Refusal::held;
    }
    topic.begin_segment();
    return grant();
}

bool MessageWriter::begin_segment(Topic& topic) {
    if (*topic.taken < topic.writer.oldest_after_segment() - 1) {
        return false;
    }
    topic.begin_segment();
    return true;
}

}  // namespace bowline::topics
