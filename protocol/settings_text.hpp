#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/time.hpp"

namespace bowline::protocol {

// Human-readable durations and sizes, with one grammar for configuration files, command lines and scenarios. Pure; any
// thread; only the format functions allocate.

/// For error messages.
inline constexpr std::string_view kDurationUnitsHint = "the units are ns, us, ms, s, min, h and d";
inline constexpr std::string_view kSizeUnitsHint = "the units are B, KiB, MiB and GiB";

/// `10us`, `2s`, `1.5ms`, `250ns`, `2min`, `1h`, `3d`, `0`: a non-negative decimal number, an optional space, a unit.
/// Only zero may go without a unit. Nothing when the text is anything else, finer than a nanosecond, or too large.
std::optional<Duration> parse_duration(std::string_view text);

/// Parses `1500`, `64B`, `64KiB`, `16MiB`, `2GiB`: an integer number of bytes or of a power of 1024. Decimal units
/// (`kB`, `MB`) are rejected, because people often mean the binary ones.
std::optional<std::uint64_t> parse_size(std::string_view text);

/// Parses a non-negative decimal (`0.8`, `100`, `0.001`) into thousandths. Returns nullopt if it is malformed, too
/// precise or too large.
std::optional<std::int64_t> parse_thousandths(std::string_view text);

/// Parses an integer with an optional minus sign. Returns nullopt if it is malformed or out of range.
std::optional<std::int64_t> parse_integer(std::string_view text);

/// A whole number on a command line: `10`, `010` (ten as well), `+10`, `1e6`, `2.5e3` or `0x10`. Nothing when the text
/// is anything else, negative, or does not fit.
std::optional<std::uint64_t> parse_count(std::string_view text);

/// Whether a file starts the way UTF-16 does, which is what Windows PowerShell writes.
bool looks_like_utf16(std::string_view text);

/// The shortest text that parse_duration reads back as exactly `duration`, which must not be negative: `500us`,
/// `1.5ms`, `0`.
std::string format_duration(Duration duration);

/// Like format_duration, for thousandths: `0.8`, `100`.
std::string format_thousandths(std::int64_t thousandths);

/// Like format_duration, for sizes: `64KiB`, `1500`.
std::string format_size(std::uint64_t bytes);

}  // namespace bowline::protocol
