#pragma once

#include <algorithm>
#include <cctype>
#include <string_view>

namespace bowline::dataplane::host {

inline constexpr std::string_view kDefaultGroup = "default";
inline constexpr const char* kGroupForms =
    "a name of up to 32 letters, digits, '-' and '_', or a folder's path with a '/'";

[[nodiscard]] inline bool is_group_path(std::string_view group) { return group.contains('/'); }

[[nodiscard]] inline bool is_group(std::string_view group) {
    if (is_group_path(group)) {
        return std::ranges::none_of(group, [](unsigned char c) { return std::iscntrl(c) != 0; });
    }
    return !group.empty() && group.size() <= 32 &&
           std::ranges::all_of(group, [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; });
}

}  // namespace bowline::dataplane::host
