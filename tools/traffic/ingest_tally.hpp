#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "bowline/journal.hpp"
#include "bowline/message.hpp"

namespace bowline::tools {

/// Nothing unless the entry is a gap or a restart of an exchange's feed.
std::optional<Event> ingest_event_of(const JournalEntry& entry);
/// The error with which a command ends after the event `ingest_failed`.
std::string describe_ingest_failure(const Event& event);

/// The gaps and restarts of exchanges' feeds that a command has met. They are no failure of the command.
struct IngestTally {
    /// Counts it, and returns its line for standard error, without the newline.
    std::string add(const Event& event, std::string_view publisher, std::string_view topic, bool json);

    std::uint64_t gaps = 0;
    std::uint64_t missed = 0;  ///< the exchange's numbers in those
};

}  // namespace bowline::tools
