#include "topics/publish/journal_news.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>

#include "protocol/mutant.hpp"

namespace bowline::topics {

void JournalNews::take() {
    subscribers_.note_journal_room();
    node_.agenda.journal_bells().topics->answer([this](TopicId id) {
        if (Topic* const topic = table_.journaled().empty() ? nullptr : table_.journaled()[id]) {
            pass_events(*topic);
            if (topic->replica.is_restoring) {
                table_.look_soon();
            }
            if (topic->stage != nullptr && topic->phase < Topic::Phase::ending) {
                release_synced(*topic);
            }
        }
    });
    table_.look_at_closing();
}

void JournalNews::pass_events(Topic& topic) {
    for (Item event : topic.journal->take_events()) {
        event.label = topic.label;
        event.peer = node_.self();
        node_.items.push_back(event);
        if (event.kind == Item::Kind::journal_failed && !topic.journal->may_skip &&
            !protocol::mutated("r20_failure_ignored")) {
            topic.front().writer.end_segment();  // so that the next send looks at the journal
        }
    }
}

/// A poll copies only so much, so that one long sync does not become one long poll.
void JournalNews::release_synced(Topic& topic) {
    constexpr std::size_t kBytesMax = 32'768;
    Stage& stage = *topic.stage;
    const std::uint64_t end =
        (protocol::mutated("r20_shows_unsynced") ? topic.journal->written : topic.journal->synced) + 1;
    for (std::size_t bytes = 0; stage.cursor.number() < end;) {
        if (bytes >= std::min(kBytesMax, topic.settings.shape.history_bytes / std::size_t{4})) {
            node_.agenda.raise(News::room);
            break;
        }
        dataplane::topics::HeldCursor ahead = stage.cursor;
        const std::span<const std::byte> record = ahead.take(end, 0).records;
        const protocol::topics::RecordWord word{protocol::wire::load_le32(record.data())};
        const std::optional<std::uint64_t> key = protocol::topics::key_of(record.data());
        const std::span<const std::byte> message = record.subspan(word.message_offset(), word.length());
        const bool retires = key && protocol::topics::retires_key(record.data());
        if ((retires ? writer_.make_room_to_retire(topic, message.size())
                     : writer_.make_room(topic, message.size(), key)) != Refusal::none) {
            break;  // by a subscriber that holds; see subscribers_.note_room()
        }
        const std::int64_t stamp = protocol::topics::stamp_of(record.data()).value_or(0);
        if (retires) {
            writer_.retire(topic, *key, message, stamp);
        } else {
            std::memcpy(topic.writer.message_of(word), message.data(), message.size());
            writer_.commit(topic, message.size(), key, stamp);
        }
        stage.cursor = ahead;
        bytes += record.size();
    }
    if (stage.cursor.number() < end) {
        node_.agenda.journal_bells().topics->ring(topic.id);  // for the next take()
    }
    stage.released.store(stage.cursor.number() - 1, std::memory_order_relaxed);
}

}  // namespace bowline::topics
