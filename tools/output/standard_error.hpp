#pragma once

#include <cstdio>
#include <string>
#include <utility>

#include <fmt/format.h>

namespace bowline::tools {

/// Prints to standard error, ignoring write errors (closed, disk full): a diagnostic must never fail a transfer.
template <typename... Arguments>
void say(fmt::format_string<Arguments...> text, Arguments&&... arguments) {
    const std::string line = fmt::format(text, std::forward<Arguments>(arguments)...);
    static_cast<void>(std::fwrite(line.data(), 1, line.size(), stderr));
}

}  // namespace bowline::tools
