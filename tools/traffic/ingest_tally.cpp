#include "tools/traffic/ingest_tally.hpp"

#include <fmt/core.h>

#include "tools/cli/errors.hpp"
#include "tools/output/json_object.hpp"
#include "tools/support/text.hpp"

namespace bowline::tools {

bool is_about_feed(const Event& event) {
    using enum Event::Kind;
    return event.kind == ingest_gap || event.kind == ingest_restarted || event.kind == feed_started ||
           event.kind == feed_overlap || event.kind == feed_incomplete || event.kind == feed_silent;
}

std::optional<Event> ingest_event_of(const JournalEntry& entry) {
    const auto event = [&entry](Event::Kind kind) {
        return Event{.kind = kind, .first = entry.number, .last = entry.last};
    };
    switch (entry.kind) {
        case JournalEntry::Kind::ingest_gap:
            return event(Event::Kind::ingest_gap);
        case JournalEntry::Kind::ingest_restarted:
            return event(Event::Kind::ingest_restarted);
        case JournalEntry::Kind::feed_started:
            return event(Event::Kind::feed_started);
        case JournalEntry::Kind::feed_overlap:
            return event(Event::Kind::feed_overlap);
        case JournalEntry::Kind::feed_incomplete:
            return event(Event::Kind::feed_incomplete);
        case JournalEntry::Kind::ingest_failed:
            return event(Event::Kind::ingest_failed);
        default:
            return std::nullopt;
    }
}

std::string describe_ingest_failure(const Event& event) {
    return fmt::format("the capture that was played on '{}' is incomplete: the node '{}' has logged why", event.topic(),
                       event.peer.name());
}

std::string IngestTally::add(const Event& event, std::string_view publisher, std::string_view topic, bool json) {
    const bool is_gap = event.kind == Event::Kind::ingest_gap;
    gaps += is_gap ? 1 : 0;
    missed += is_gap ? event.last - event.first + 1 : 0;
    has_failed = has_failed || event.kind == Event::Kind::ingest_failed;
    if (json) {
        const JsonObject line = {{"event", event.name()},
                                 {"publisher", publisher},
                                 {"topic", topic},
                                 {"first", event.first},
                                 {"last", event.last}};
        return line.as_event();
    }
    const std::string name = printable(fmt::format("'{}' from '{}'", topic, publisher));
    switch (event.kind) {
        case Event::Kind::ingest_gap:
            return fmt::format("ingest gap: {} lacks the exchange's numbers {}..{}", name, event.first, event.last);
        case Event::Kind::ingest_restarted:
            return fmt::format("ingest restarted: the exchange's numbers in {} begin anew with {}, after {}", name,
                               event.first, event.last);
        case Event::Kind::feed_started:
            return fmt::format("feed started: {} begins with the exchange's number {}", name, event.first);
        case Event::Kind::feed_overlap:
            return fmt::format("feed overlap: the next message of {} repeats the exchange's numbers {}..{}", name,
                               event.first, event.last);
        case Event::Kind::feed_incomplete:
            return event.first != 0
                       ? fmt::format("feed incomplete: {} may lack the exchange's numbers from {} on", name,
                                     event.first)
                       : fmt::format("feed incomplete: {} may lack {} datagrams that were dropped", name, event.last);
        case Event::Kind::ingest_failed:
            return fmt::format("ingest failed: the capture that was played on {} was incomplete", name);
        default:
            return fmt::format("feed silent: no line of {} brings anything", name);
    }
}

Result<void> IngestTally::verdict() const {
    return has_failed ? system_error("the journal ends early, because an ingest has played an incomplete capture")
                      : Result<void>();
}

}  // namespace bowline::tools
