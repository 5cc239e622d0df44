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

/// Returns `path` with the home folder in place of such a name. Version 0.6.0 took it literally, and made a folder of
/// that name. What it has stored there must not be left behind, so a path stays as it is if it exists, or if that
/// folder does and the expanded path does not.
[[nodiscard]] inline std::string with_home(std::string_view path) {
    const std::optional<std::string_view> rest = below_home(path);
    std::string given(path);
    if (!rest || home_folder().empty()) {
        return given;
    }
    const auto exists = [](const std::string& name) { return ::access(name.c_str(), F_OK) == 0; };
    std::string expanded = home_folder().append(*rest);
    const bool is_in_use = exists(given) || (exists(given.substr(0, given.find('/'))) && !exists(expanded));
    return is_in_use ? given : expanded;
}

/// For a result of with_home(): says why it is not what it seems and what to do, or nothing.
[[nodiscard]] inline std::optional<std::string> warning_about_path(std::string_view path) {
    if (!path.starts_with('~') && !path.starts_with('$')) {
        return std::nullopt;
    }
    const std::string given(path);
    const std::string first = given.substr(0, given.find('/'));
    const std::string why = !below_home(path)       ? "only ~ and $HOME are expanded"
                            : home_folder().empty() ? "HOME is not set to an absolute path"
                                                    : "'./" + first + "' exists";
    return "'" + given + "' is taken as './" + given + "', because " + why +
           ". That depends on the working directory, so move its files if it has any, and write the whole path";
}

}  // namespace bowline::os
