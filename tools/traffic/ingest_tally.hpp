#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "bowline/journal.hpp"
#include "bowline/message.hpp"
#include "protocol/topics/notices.hpp"

namespace bowline::tools {

/// Nothing unless it is a gap or a restart of an exchange's feed.
std::optional<protocol::topics::Notice> notice_in(const Event& event);
std::optional<protocol::topics::Notice> notice_in(const JournalEntry& entry);

/// The gaps and restarts of exchanges' feeds that a command has met. They are no failure of the command.
struct IngestTally {
    /// Counts it, and returns its line for standard error, without the newline.
    std::string add(const protocol::topics::Notice& notice, std::string_view publisher, std::string_view topic,
                    bool json);

    std::uint64_t gaps = 0;
    std::uint64_t missed = 0;  ///< the exchange's numbers in those
};

}  // namespace bowline::tools
