#pragma once

// For commands that a message invites its reader to paste. Names and paths in them may be anybody's text.
#include <algorithm>
#include <cctype>
#include <string>
#include <string_view>

namespace bowline::protocol {

/// In single quotes, so that a POSIX shell takes it as one word and expands nothing.
[[nodiscard]] inline std::string shell_quoted(std::string_view text) {
    std::string quoted = "'";
    for (const char letter : text) {
        letter == '\'' ? quoted += "'\\''" : quoted += letter;
    }
    return quoted + "'";
}

/// The same, but without quotes where it needs none.
[[nodiscard]] inline std::string shell_word(std::string_view text) {
    const auto is_plain = [](char letter) {
        return std::isalnum(static_cast<unsigned char>(letter)) != 0 || std::string_view("%+,-./:@_").contains(letter);
    };
    return !text.empty() && std::ranges::all_of(text, is_plain) ? std::string(text) : shell_quoted(text);
}

}  // namespace bowline::protocol
