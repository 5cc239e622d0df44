#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "bowline/topic.hpp"

namespace bowline::tools {

// Positions and symbols as the commands spell them. Pure; any thread.

/// `PUBLISHER:TOPIC:EPOCH:NUMBER`, with the epoch in 16 hexadecimal digits. If the publisher's name has a colon, spaces
/// take the place of the three: no name has one of those.
std::string format_position(const TopicPosition& position);
/// Nothing unless the text has that form, with legal names and a number from 1.
std::optional<TopicPosition> parse_position(std::string_view text);

/// Without the white space around it, and what editors and web pages put there without showing it.
std::string_view without_padding(std::string_view text);

struct FirstField {
    std::string_view symbol;
    std::string_view rest;  ///< of the line
};
/// The one rule for reading a symbol: it ends at a space, a tab, a comma or a line's end, unless it is in double
/// quotes. The quotes and any padding are not part of it.
FirstField first_field(std::string_view line);
/// The symbol of a text that has nothing else.
std::optional<std::string_view> sole_symbol(std::string_view text);
/// The symbol_key() of a line's first field.
std::uint64_t key_of_line(std::string_view line);

/// If a file that begins with `line` looks like UTF-16, says so and what to do. Otherwise empty.
std::string advice_on_utf16(std::string_view line);

}  // namespace bowline::tools
