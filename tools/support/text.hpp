#pragma once

#include "protocol/joined.hpp"
#include "protocol/letter_case.hpp"
#include "protocol/near_word.hpp"
#include "protocol/printable.hpp"
#include "protocol/settings_text.hpp"
#include "protocol/time.hpp"

/// Reading and printing text: durations, sizes, counts, letter case, and text from outside.
namespace bowline::tools {

using protocol::closest;
using protocol::Duration;
using protocol::excerpt;
using protocol::format_duration;
using protocol::format_size;
using protocol::is_printable;
using protocol::joined;
using protocol::kDurationUnitsHint;
using protocol::kSizeUnitsHint;
using protocol::lower_case;
using protocol::parse_count;
using protocol::parse_duration;
using protocol::parse_size;
using protocol::printable;
using protocol::same_word;

}  // namespace bowline::tools
