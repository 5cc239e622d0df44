#pragma once

#include <cstddef>
#include <string_view>

/// Names of topics and the patterns that match them. Pure; any thread.
namespace bowline::protocol::topics {

inline constexpr std::size_t kNameBytesMax = 127;

/// What is wrong with a name, as the end of a sentence; nullptr if nothing is.
[[nodiscard]] const char* fault_of_name(std::string_view name);
/// The same for a pattern: a name in which a part may be `*`, and the last one `>`.
[[nodiscard]] const char* fault_of_pattern(std::string_view pattern);
/// Both must be without fault.
[[nodiscard]] bool matches(std::string_view pattern, std::string_view name);
/// Whether `wide` matches every name that `narrow` matches. Both are patterns without fault.
[[nodiscard]] bool covers(std::string_view wide, std::string_view narrow);
/// Whether some name matches both patterns.
[[nodiscard]] bool overlaps(std::string_view one, std::string_view other);

}  // namespace bowline::protocol::topics
