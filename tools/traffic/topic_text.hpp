#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "bowline/topic.hpp"

namespace bowline::tools {

// Positions and keys as `bowline pub` and `bowline sub` spell them. Pure; any thread.

/// `PUBLISHER:TOPIC:EPOCH:NUMBER`, with the epoch in 16 hexadecimal digits. If the publisher's name has a colon, spaces
/// take the place of the three: no name has one of those.
std::string format_position(const TopicPosition& position);
/// Nothing unless the text has that form, with legal names and a number from 1.
std::optional<TopicPosition> parse_position(std::string_view text);

inline constexpr std::string_view kKeyFieldEnds = " \t,";
/// The symbol_key() of a line's first field.
std::uint64_t key_of_line(std::string_view line);

}  // namespace bowline::tools
