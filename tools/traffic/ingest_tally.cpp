#include "tools/traffic/ingest_tally.hpp"

#include <fmt/core.h>

#include "protocol/printable.hpp"
#include "tools/output/json_object.hpp"

namespace bowline::tools {

namespace {

using protocol::topics::Notice;

template <typename Kind>
std::optional<Notice> notice_of_kind(Kind kind, std::uint64_t first, std::uint64_t last) {
    if (kind != Kind::ingest_gap && kind != Kind::ingest_restarted) {
        return std::nullopt;
    }
    return Notice{kind == Kind::ingest_gap ? Notice::Kind::gap : Notice::Kind::restart, first, last};
}

}  // namespace

std::optional<Notice> notice_in(const Event& event) { return notice_of_kind(event.kind, event.first, event.last); }

std::optional<Notice> notice_in(const JournalEntry& entry) {
    return notice_of_kind(entry.kind, entry.number, entry.last);
}

std::string IngestTally::add(const Notice& notice, std::string_view publisher, std::string_view topic, bool json) {
    const bool is_gap = notice.kind == Notice::Kind::gap;
    gaps += is_gap ? 1 : 0;
    missed += is_gap ? notice.last - notice.first + 1 : 0;
    if (json) {
        const JsonObject line = {{"event", is_gap ? "ingest_gap" : "ingest_restarted"},
                                 {"publisher", publisher},
                                 {"topic", topic},
                                 {"first", notice.first},
                                 {"last", notice.last}};
        return line.as_event();
    }
    const std::string name = protocol::printable(fmt::format("'{}' from '{}'", topic, publisher));
    return is_gap ? fmt::format("ingest gap: {} lacks the exchange's numbers {}..{}", name, notice.first, notice.last)
                  : fmt::format("ingest restarted: the exchange's numbers in {} begin anew with {}, after {}", name,
                                notice.first, notice.last);
}

}  // namespace bowline::tools
