#include "tests/mixed/oracle/recording_ledger.hpp"

#include <utility>

namespace bowline::mixed {
namespace {

constexpr const char* kGapItem = "gap";

/// Describes a Message or a JournalEntry.
template <typename Recorded>
std::string contents_of(const Recorded& message, std::optional<std::chrono::system_clock::time_point> send_time) {
    return text(std::hash<std::string_view>()(message.text()), " ", message.submitter(), " ",
                message.submission_number(), " ", send_time ? send_time->time_since_epoch() : Duration());
}

}  // namespace

RecordingLedger::RecordingLedger(Feature& its_feature, std::string its_pattern, std::string its_folder)
    : feature(its_feature),
      pattern(std::move(its_pattern)),
      folder(std::move(its_folder)),
      compared_(feature.counter(text("items of ", pattern, " that were read from files"))),
      resumed_(feature.counter("recordings that were resumed")) {}

void RecordingLedger::on_opened(const std::vector<TopicPosition>& positions) {
    unstored_.clear();
    ingest_events_.clear();
    next_.clear();
    for (const TopicPosition& position : positions) {
        next_[position.topic] = position.next;
    }
    has_resumed_ = !positions.empty();
    resumed_ += positions.size();
    check_files();
}

void RecordingLedger::on_message(const Message& message) {
    add_next({std::string(message.topic()), message.number(),
              std::exchange(ingest_events_, "") + contents_of(message, message.send_time())});
}

void RecordingLedger::on_event(const Event& event) {
    const std::string topic(event.topic());
    const bool loses_end =
        event.kind == Event::Kind::topic_incomplete && next_.contains(topic) && next_[topic] == event.first;
    if (event.kind == Event::Kind::topic_started) {
        on_started(topic, event.first);
    } else if (event.kind == Event::Kind::topic_rewound) {
        on_rewound(topic, event.first);
    } else if (event.kind == Event::Kind::topic_gap || loses_end) {
        for (std::uint64_t number = event.first; number <= event.last; ++number) {
            add_next({topic, number, kGapItem});
        }
    } else if (event.kind == Event::Kind::ingest_gap || event.kind == Event::Kind::ingest_restarted) {
        ingest_events_ += text(event.first, "-", event.last, " ");
    }
}

void RecordingLedger::on_started(const std::string& topic, std::uint64_t first) {
    if (!next_.contains(topic) && has_resumed_) {  // the topic has begun while the recorder was down
        for (std::uint64_t number = 1; number < first; ++number) {
            expect({topic, number, kGapItem}, Presence::required);
        }
    } else if (next_.contains(topic) && first != next_[topic] && first != 1) {
        fail("a recorder does not go on where its recording ends", {topic, first, ""});
    }
    next_[topic] = first;
}

void RecordingLedger::on_rewound(const std::string& topic, std::uint64_t first) {
    for (auto it = items_.lower_bound({topic, first, ""}); it != items_.end() && std::get<0>(it->first) == topic;
         ++it) {
        // A start at 1 begins another journal log, and the old one keeps its messages.
        const bool is_in_this_log = it->second == Presence::required || unstored_.contains(it->first);
        expect(it->first, first > 1 && is_in_this_log ? Presence::forbidden : Presence::optional);
        it->second = Presence::optional;
        if (first == 1) {
            in_older_log_.insert(it->first);
        }
    }
    next_[topic] = first;
}

void RecordingLedger::expect(const Item& item, Presence once_stored) {
    if (Presence& presence = items_[item]; presence != once_stored) {
        presence = Presence::optional;
    }
    unstored_[item] = once_stored;
    is_checked_ = false;
}

void RecordingLedger::add_next(const Item& item) {
    if (const auto& [topic, number, contents] = item; std::exchange(next_[topic], number + 1) != number) {
        fail("a recorder gets messages out of order", item);
    }
    expect(item, Presence::required);
}

void RecordingLedger::on_stored() {
    for (const auto& [item, presence] : std::exchange(unstored_, {})) {
        items_[item] = presence;
    }
}

void RecordingLedger::check_files() {
    const std::set<Item> found = read_files();
    for (const Item& item : found) {
        if (!items_.contains(item)) {
            fail("a recording has what the recorder was not given", item);
        } else if (items_[item] == Presence::forbidden) {
            fail("a recording keeps a message that was rolled back", item);
        }
    }
    for (const auto& [item, presence] : items_) {
        if (presence == Presence::required && !found.contains(item)) {
            fail("a recording lacks what it has stored", item);
        }
    }
    compared_ += found.size();
    is_checked_ = true;
}

std::set<RecordingLedger::Item> RecordingLedger::read_files() const {
    using Kind = JournalEntry::Kind;
    std::set<Item> found;
    for (const JournalLog& log : must(list_journal(folder))) {
        JournalReader reader = must(JournalReader::open(log));
        must(reader.report_ingest_events());
        std::string events;
        std::set<Item> in_this_log;
        for (JournalEntry entry = must(reader.next()); entry.kind != Kind::end; entry = must(reader.next())) {
            if (entry.kind == Kind::message) {
                const Item item{log.topic, entry.number,
                                std::exchange(events, "") + contents_of(entry, entry.send_time)};
                const bool is_new = found.insert(item).second;
                if (!in_this_log.insert(item).second || (!is_new && !in_older_log_.contains(item))) {
                    fail("a recording has a message twice", item);
                }
            } else if (entry.kind == Kind::gap) {
                for (std::uint64_t number = entry.number; number <= entry.last; ++number) {
                    found.insert({log.topic, number, kGapItem});
                }
            } else {
                events += text(entry.number, "-", entry.last, " ");
            }
        }
    }
    return found;
}

void RecordingLedger::fail(const std::string& cause, const Item& item) const {
    const auto& [topic, number, contents] = item;
    feature.fail(Rule::delivery, cause, text(topic, " ", number, " (", contents, ")"));
}

}  // namespace bowline::mixed
