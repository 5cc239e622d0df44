#include "tools/traffic/ingest_tally.hpp"

#include <fmt/core.h>

#include "tools/output/json_object.hpp"
#include "tools/support/text.hpp"

namespace bowline::tools {

std::optional<Event> ingest_event_of(const JournalEntry& entry) {
    const bool is_gap = entry.kind == JournalEntry::Kind::ingest_gap;
    if (!is_gap && entry.kind != JournalEntry::Kind::ingest_restarted) {
        return std::nullopt;
    }
    return Event{.kind = is_gap ? Event::Kind::ingest_gap : Event::Kind::ingest_restarted,
                 .first = entry.number,
                 .last = entry.last};
}

std::string describe_ingest_failure(const Event& event) {
    return fmt::format("the capture that was played on '{}' is incomplete: the node '{}' has logged why", event.topic(),
                       event.peer.name());
}

std::string IngestTally::add(const Event& event, std::string_view publisher, std::string_view topic, bool json) {
    const bool is_gap = event.kind == Event::Kind::ingest_gap;
    gaps += is_gap ? 1 : 0;
    missed += is_gap ? event.last - event.first + 1 : 0;
    if (json) {
        const JsonObject line = {{"event", event.name()},
                                 {"publisher", publisher},
                                 {"topic", topic},
                                 {"first", event.first},
                                 {"last", event.last}};
        return line.as_event();
    }
    const std::string name = printable(fmt::format("'{}' from '{}'", topic, publisher));
    return is_gap ? fmt::format("ingest gap: {} lacks the exchange's numbers {}..{}", name, event.first, event.last)
                  : fmt::format("ingest restarted: the exchange's numbers in {} begin anew with {}, after {}", name,
                                event.first, event.last);
}

}  // namespace bowline::tools
