#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/journal.hpp"
#include "bowline/result.hpp"
#include "journal/fault.hpp"
#include "journal/listing.hpp"
#include "journal/log.hpp"

/// The store's logs in the words of the public API, and the choice of one by name. Any thread.
namespace bowline::engine::journal_reader {

/// A path that names nothing is the user's to mend, and all else the system's.
Error error_of(const journal::Fault& fault);
JournalEntry::Cause cause_of(journal::GapCause cause);
JournalLog log_of(const journal::LogInfo& info);
inline std::chrono::system_clock::time_point time_of(std::uint64_t ns) {
    return std::chrono::system_clock::time_point(std::chrono::nanoseconds(std::min<std::uint64_t>(ns, INT64_MAX)));
}

/// The system would take a path only up to a NUL, and an empty one for the root once a name is appended.
Result<void> check_path(const std::string& path);

/// For a seek.
Result<void> check_number(std::uint64_t number);

/// The logs of `topic` among those of `folder`, the oldest first, and at least one. `publisher` may be empty if only
/// one has the topic.
Result<std::vector<JournalLog>> find_logs(const std::string& folder, std::string_view topic,
                                          std::string_view publisher);

}  // namespace bowline::engine::journal_reader
