#include "topics/publish/searches.hpp"

#include <algorithm>
#include <vector>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"
#include "topics/common/frame_words.hpp"

namespace bowline::topics {

void Searches::find_time(Topic& topic, PeerIndex peer, const Frame& open, std::uint64_t key_set, std::int64_t since_ns,
                         std::uint64_t now_from) {
    JournalLink::Reader& reader = topic.journal->reader(peer, node_.memory);
    reader.since = since_ns;
    ++reader.asked;
    node_.agenda.journal_bells().is_awaited = true;
    const auto flags = static_cast<std::uint8_t>(open.flags & ~protocol::topics::kOpenEpoch);
    all_[{peer, topic.id}] = {{.kind = open.kind, .flags = flags, .topic = open.topic, .a = open.a},
                              &reader,
                              key_set,
                              topic.journal->truncations,
                              now_from};
}

bool Searches::defer(const Topic& topic, PeerIndex peer, const Frame& open, std::uint64_t key_set) {
    if (topic.settings.role != Role::replicated || open.b >= protocol::topics::kNumberLimit ||
        protocol::mutated("r39_ahead_is_rewound")) {
        return false;
    }
    std::uint64_t first = open.b;
    if ((open.flags & protocol::topics::kOpenEpoch) != 0) {
        const std::vector<JournalLink::Epoch>& epochs = topic.journal->epochs;
        auto known = std::ranges::find(epochs, word_in(open.bytes, 0), &JournalLink::Epoch::epoch);
        if (known == epochs.end()) {
            return false;
        }
        while (++known != epochs.end()) {
            first = std::min(first, known->first);
        }
    }
    if (first <= topic.writer.next_number()) {
        return false;
    }
    const auto flags = static_cast<std::uint8_t>(open.flags & ~protocol::topics::kOpenEpoch);
    all_[{peer, topic.id}] = {
        {.kind = open.kind, .flags = flags, .topic = open.topic, .a = open.a, .b = first}, nullptr, key_set};
    return true;
}

void Searches::await_keys(PeerIndex peer, const Frame& open, std::uint64_t key_set, std::uint64_t now_at) {
    Search search{.open = open, .reader = nullptr, .key_set = key_set, .now_from = now_at, .awaits_keys = true};
    protocol::wire::store_le64(search.epoch.data(), word_in(open.bytes, 0));
    search.open.bytes = {};
    all_[{peer, open.topic}] = search;
}

std::optional<Searches::Found> Searches::result_of(Key key, Search& search) {
    const Topic& topic = *table_.at(key.second);
    if (search.awaits_keys) {
        return topic.replica.is_restoring
                   ? std::nullopt
                   : std::optional(Found{key.first, search.open, search.key_set, search.now_from, search.epoch});
    }
    JournalLink::Reader* const reader = search.reader;
    if (reader != nullptr && reader->answered != reader->asked) {
        return std::nullopt;
    }
    if (reader != nullptr && search.truncations != topic.journal->truncations) {
        search.truncations = topic.journal->truncations;
        ++reader->asked;
        node_.agenda.journal_bells().is_awaited = true;
        return std::nullopt;
    }
    // A replica's files are ahead of what it offers, and what lies between may be older than the time.
    const std::uint64_t number = reader != nullptr ? std::max(reader->found.load(), search.now_from) : search.open.b;
    if (number > topic.writer.next_number() && (reader == nullptr || topic.settings.role == Role::replicated)) {
        return std::nullopt;
    }
    search.open.b = search.now_from != 0 ? protocol::topics::kFromNow : std::min(number, topic.writer.next_number());
    return Found{key.first, search.open, search.key_set, number};
}

bool Searches::is_awaited(const Topic& topic) const {
    return std::ranges::any_of(
        all_, [&](const auto& entry) { return entry.first.second == topic.id && offers_.is_up(entry.first.first); });
}

bool Searches::is_being_opened(const Topic& topic) const {
    return std::ranges::any_of(all_, [&](const auto& entry) {
        const Search& it = entry.second;
        return entry.first.second == topic.id && offers_.is_up(entry.first.first) &&
               (it.reader != nullptr
                    ? it.reader->answered != it.reader->asked || it.reader->found <= topic.writer.next_number()
                    : it.awaits_keys || it.open.b == kToBeRepeated);
    });
}

void Searches::check_invariants() const {
    for (const auto& [key, search] : all_) {
        BOWLINE_CHECK(table_.at(key.second) != nullptr);
        BOWLINE_CHECK(search.reader == nullptr || (search.reader->peer == key.first && search.reader->asked != 0));
    }
}

}  // namespace bowline::topics
