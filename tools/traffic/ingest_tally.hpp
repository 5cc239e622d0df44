#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "bowline/journal.hpp"
#include "bowline/message.hpp"
#include "bowline/result.hpp"

namespace bowline::tools {

/// Whether its numbers are an exchange's.
bool is_about_feed(const Event& event);
/// Nothing unless the entry is such an event.
std::optional<Event> ingest_event_of(const JournalEntry& entry);
/// The error with which a command ends after the event `ingest_failed`.
std::string describe_ingest_failure(const Event& event);

/// The events of exchanges' feeds that a command has met. Only `ingest_failed` makes the command fail.
struct IngestTally {
    /// Counts it, and returns its line for standard error, without the newline.
    std::string add(const Event& event, std::string_view publisher, std::string_view topic, bool json);
    /// For a command that has read a journal.
    [[nodiscard]] Result<void> verdict() const;

    std::uint64_t gaps = 0;
    std::uint64_t missed = 0;  ///< the exchange's numbers in those
    bool has_failed = false;
};

}  // namespace bowline::tools
