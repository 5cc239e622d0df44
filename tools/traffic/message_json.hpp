#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "bowline/message.hpp"
#include "bowline/result.hpp"

// Messages as JSON Lines (docs/reference/FORMATS.md). Any thread.

namespace bowline::tools {

/// What a line says of a message. A field without a value is left out.
struct MessageFields {
    using Time = std::optional<std::chrono::system_clock::time_point>;

    std::string_view publisher = {};
    std::string_view topic = {};
    std::uint64_t epoch = 0;
    std::uint64_t number = 0;
    std::optional<std::uint64_t> key = {};
    bool retires_key = false;
    bool is_initial_value = false;
    std::string_view submitter = {};
    std::uint64_t submission_number = 0;
    Time submission_time = {};
    Time send_time = {};
    Time journal_time = {};
    Time arrival_time = {};
    std::string_view bytes = {};
};

/// Appends the line and its newline.
void append_json_line(std::string& out, const MessageFields& message);

/// What `pub` needs of a line.
struct ParsedLine {
    enum class Kind : std::uint8_t {
        message,
        gap,
        feed_event,  ///< one that is stored with the next message
        loss,        ///< an event that no publisher can repeat
        other,
    };

    Kind kind = Kind::other;
    std::string topic = {};  ///< empty if the line has none
    std::string bytes = {};
    std::optional<std::uint64_t> key = {};
    bool retires_key = false;
    std::uint64_t missed = 0;  ///< the size of a gap
    Event event = {};          ///< of a `feed_event` or a `loss`
    std::string publisher = {};
};

/// The error's message completes "line 7 ".
Result<ParsedLine> parse_json_line(std::string_view line);

}  // namespace bowline::tools
