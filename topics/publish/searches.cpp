#include "topics/publish/searches.hpp"

#include <algorithm>
#include <vector>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics {

void Searches::find_time(Topic& topic, PeerIndex peer, OpenFrame open, std::int64_t since_ns, std::uint64_t now_from) {
    JournalLink::Reader& reader = topic.journal->reader(peer, node_.memory);
    reader.since = since_ns;
    ++reader.asked;
    node_.agenda.journal_bells().is_awaited = true;
    open.from_epoch.reset();
    open.from = protocol::topics::kFromNow;  // until the number is known
    all_[{peer, topic.id}] = {open, &reader, topic.journal->truncations, now_from};
}

bool Searches::defer(const Topic& topic, PeerIndex peer, OpenFrame open) {
    if (topic.settings.role != Role::replicated || open.from >= protocol::topics::kNumberLimit ||
        protocol::mutated("r39_ahead_is_rewound")) {
        return false;
    }
    std::uint64_t first = open.from;
    if (open.from_epoch) {
        const std::vector<JournalLink::Epoch>& epochs = topic.journal->epochs;
        auto known = std::ranges::find(epochs, *open.from_epoch, &JournalLink::Epoch::epoch);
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
    open.from_epoch.reset();
    open.from = first;
    all_[{peer, topic.id}] = {open, nullptr};
    return true;
}

void Searches::await_keys(PeerIndex peer, const OpenFrame& open, std::uint64_t now_at) {
    all_[{peer, open.topic}] = {.open = open, .reader = nullptr, .now_from = now_at, .awaits_keys = true};
}

std::optional<Searches::Found> Searches::result_of(Key key, Search& search) {
    const Topic& topic = *table_.at(key.second);
    if (search.awaits_keys) {
        return topic.replica.is_restoring ? std::nullopt
                                          : std::optional(Found{key.first, search.open, search.now_from});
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
    const std::uint64_t number = reader != nullptr ? std::max(reader->found.load(), search.now_from) : search.open.from;
    if (number > topic.writer.next_number() && (reader == nullptr || topic.settings.role == Role::replicated)) {
        return std::nullopt;
    }
    search.open.from = search.now_from != 0 ? protocol::topics::kFromNow : std::min(number, topic.writer.next_number());
    return Found{key.first, search.open, number};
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
                    : it.awaits_keys || it.open.from == kToBeRepeated);
    });
}

void Searches::check_invariants() const {
    for (const auto& [key, search] : all_) {
        BOWLINE_CHECK(table_.at(key.second) != nullptr);
        BOWLINE_CHECK(search.reader == nullptr || (search.reader->peer == key.first && search.reader->asked != 0));
    }
}

}  // namespace bowline::topics
