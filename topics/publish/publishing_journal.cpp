// Part of Publishing: topics that have a journal.
#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "protocol/mutant.hpp"
#include "protocol/topics/names.hpp"
#include "protocol/topics/records.hpp"
#include "topics/publish/publishing.hpp"

namespace bowline::topics {

std::uint8_t Publishing::place_in_journal(const Topic& topic, protocol::topics::Frame& open) {
    if (open.b == protocol::topics::kFromBirth) {
        open.b = topic.journal->first;
    }
    if (open.b == protocol::topics::kFromNow || open.b == protocol::topics::kFromFirst) {
        return 0;
    }
    std::uint64_t end = topic.writer.next_number();
    if ((open.flags & protocol::topics::kOpenEpoch) != 0) {
        const std::vector<JournalLink::Epoch>& epochs = topic.journal->epochs;
        auto known =
            std::ranges::find(epochs, protocol::wire::load_le64(open.bytes.data()), &JournalLink::Epoch::epoch);
        if (known == epochs.end() || protocol::mutated(protocol::Mutant::r23_old_epoch_from_one)) {
            // The journal was replaced, or restored from before that epoch. Any of its messages may be another one.
            return std::exchange(open.b, 1U) > 1 ? protocol::topics::kStartRewound : 0;
        }
        while (++known != epochs.end()) {
            end = protocol::mutated(protocol::Mutant::r23_only_last_epoch) ? known->first
                                                                           : std::min(end, known->first);  // R23
        }
    }
    if (open.b <= end || protocol::mutated(protocol::Mutant::r23_position_trusted)) {
        return 0;
    }
    open.b = end;
    return protocol::topics::kStartRewound;
}

Publishing::Search& Publishing::search(Topic& topic, PeerIndex peer, const protocol::topics::Frame& open,
                                       std::uint64_t key_set, std::int64_t since_ns) {
    JournalLink::Reader& reader = topic.journal->reader(peer, memory_);
    reader.since = since_ns;
    ++reader.asked;
    bells_.is_awaited = true;
    const auto flags = static_cast<std::uint8_t>(open.flags & ~protocol::topics::kOpenEpoch);
    return searches_[{peer, topic.id}] = {{.kind = open.kind, .flags = flags, .topic = open.topic, .a = open.a},
                                          &reader,
                                          key_set,
                                          topic.journal->truncations};
}

void Publishing::send_epochs(const Topic& topic, PeerIndex peer, std::uint64_t serial) {
    using protocol::topics::kEpochEntryBytes;
    const std::size_t most =
        protocol::mutated(protocol::Mutant::r23_epoch_list_cut) ? 1 : protocol::topics::kEpochListMax;
    const auto epochs = std::span(topic.journal->epochs).last(std::min(topic.journal->epochs.size(), most));
    std::array<char, protocol::topics::kNameBytesMax> entries{};  // as much as a command to the worker can carry
    std::byte* const bytes = std::as_writable_bytes(std::span(entries)).data();
    for (std::size_t sent = 0; sent < epochs.size();) {
        const protocol::topics::Frame frame{
            .kind = protocol::topics::FrameKind::epochs, .topic = topic.id, .a = serial, .b = sent};
        std::size_t size = 0;
        for (; sent < epochs.size() && size + kEpochEntryBytes <= entries.size(); ++sent, size += kEpochEntryBytes) {
            protocol::wire::store_le64(bytes + size, epochs[sent].epoch);
            protocol::wire::store_le64(bytes + size + 8, epochs[sent].first);
        }
        outbox_.send(peer, frame, {entries.data(), size});
    }
}

void Publishing::pass_journal_events(Topic& topic) {
    for (Item event : topic.journal->take_events()) {
        event.label = topic.label;
        event.peer = outbox_.self();
        items_.push_back(event);
        if (event.kind == Item::Kind::journal_failed && !topic.journal->may_skip &&
            !protocol::mutated(protocol::Mutant::r20_failure_ignored)) {
            topic.front().writer.end_segment();  // so that the next send looks at the journal
        }
    }
}

void Publishing::on_journal_news() {
    bells_.has_news.exchange(false);
    has_room_ = true;
    for (Topic* const topic : journaled_) {
        pass_journal_events(*topic);
        if (topic->stage != nullptr && topic->phase < Topic::Phase::ending) {
            release_synced(*topic);
        }
    }
    look_at_closing();
}

void Publishing::answer_searches(protocol::Time now) {
    for (auto next = searches_.begin(); next != searches_.end();) {
        auto [key, found] = *next++;  // a copy, since it is erased
        Topic& topic = *at(key.second);
        if (found.reader != nullptr && found.reader->answered != found.reader->asked) {
            continue;
        }
        if (found.reader != nullptr && found.truncations != topic.journal->truncations) {
            searches_.at(key).truncations = topic.journal->truncations;
            ++found.reader->asked;
            bells_.is_awaited = true;
            continue;
        }
        // A replica's files are ahead of what it offers, and what lies between may be older than the time.
        const std::uint64_t number =
            found.reader != nullptr ? std::max(found.reader->found.load(), found.now_from) : found.open.b;
        if (number > topic.writer.next_number() &&
            (found.reader == nullptr || topic.settings.role == Role::replicated)) {
            continue;
        }
        found.open.b = found.now_from != 0 ? protocol::topics::kFromNow : std::min(number, topic.writer.next_number());
        searches_.erase(key);
        open(now, topic, key.first, found.open, found.key_set, number);
        look_at_closing();
    }
}

/// A poll copies only so much, so that one long sync does not become one long poll.
void Publishing::release_synced(Topic& topic) {
    constexpr std::size_t kBytesMax = 32'768;
    Stage& stage = *topic.stage;
    const std::uint64_t end =
        (protocol::mutated(protocol::Mutant::r20_shows_unsynced) ? topic.journal->written : topic.journal->synced) + 1;
    for (std::size_t bytes = 0; stage.cursor.number() < end;) {
        if (bytes >= std::min(kBytesMax, topic.settings.shape.history_bytes / std::size_t{4})) {
            bells_.has_news = true;
            break;
        }
        dataplane::topics::HeldCursor ahead = stage.cursor;
        const std::span<const std::byte> record = ahead.take(end, 0).records;
        const RecordWord word{protocol::wire::load_le32(record.data())};
        const std::optional<std::uint64_t> key = protocol::topics::key_of(record.data());
        if (make_room(topic, word.length(), key) != Refusal::none) {
            break;  // by a subscriber that holds; see note_room()
        }
        std::memcpy(topic.writer.message_of(word), record.data() + word.message_offset(), word.length());
        commit(topic, word.length(), key, protocol::topics::stamp_of(record.data()).value_or(0));
        stage.cursor = ahead;
        bytes += record.size();
    }
    stage.released.store(stage.cursor.number() - 1, std::memory_order_relaxed);
}

}  // namespace bowline::topics
