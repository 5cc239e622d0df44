#pragma once

#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>

#include <unistd.h>

// No shell sees a path in a configuration file, or behind the `=` of an option. Any thread.

namespace bowline::os {

/// What follows the first name in `path`, if that name is `~`, `$HOME` or `${HOME}`.
[[nodiscard]] inline std::optional<std::string_view> below_home(std::string_view path) {
    const std::string_view first = path.substr(0, path.find('/'));
    return first == "~" || first == "$HOME" || first == "${HOME}" ? std::optional(path.substr(first.size()))
                                                                  : std::nullopt;
}

/// Empty if it is unknown.
[[nodiscard]] inline std::string home_folder() {
    const char* const home = ::secure_getenv("HOME");
    return home != nullptr && home[0] == '/' ? home : "";
}

/// Returns `path` with the home folder in place of such a name. It stays as it is if fault_of_path() objects.
[[nodiscard]] inline std::string with_home(std::string_view path) {
    const std::optional<std::string_view> rest = below_home(path);
    std::string given(path);
    if (!rest || home_folder().empty()) {
        return given;
    }
    std::string expanded = home_folder().append(*rest);
    // Version 0.6.0 took the path literally, and what it has stored there must not be left behind.
    const bool is_in_use = ::access(given.c_str(), F_OK) == 0 && ::access(expanded.c_str(), F_OK) != 0;
    return is_in_use ? given : expanded;
}

/// For a result of with_home(): why it cannot be used and what to do, or nothing.
[[nodiscard]] inline std::optional<std::string> fault_of_path(std::string_view path) {
    if (!path.starts_with('~') && !path.starts_with('$')) {
        return std::nullopt;
    }
    const std::string given(path);
    const std::optional<std::string_view> rest = below_home(path);
    if (!rest) {
        return "'" + given + "' is not expanded, because only ~ and $HOME are: write the whole path, or './" + given +
               "' for a file of that name";
    }
    if (home_folder().empty()) {
        return "'" + given + "' cannot be expanded, because HOME is not set to an absolute path: write the whole path";
    }
    return "'" + given + "' means '" + home_folder().append(*rest) + "', but exists as './" + given +
           "': move it there, or write the latter";
}

}  // namespace bowline::os
