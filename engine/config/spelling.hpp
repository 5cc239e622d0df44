#pragma once

#include <string>
#include <string_view>

#include "bowline/config.hpp"

// A setting can be written in several ways. The rest of the engine sees only one of them. Any thread.

namespace bowline::engine {

/// Returns a text setting's value, or one element of its list, with the fixed words in lower case, and the home
/// folder in place of `~`.
[[nodiscard]] std::string normalized_value(std::string_view setting, std::string_view value);

/// Gives the fields that a program has filled in the form that Config::set() would have stored: fixed words are in
/// lower case, `name` selects its [[node]], and a port in `address` moves to `port`. Wrong values stay for
/// Config::validate() to report, and so does an `address` whose port contradicts `port`.
[[nodiscard]] Config normalized(Config config);

}  // namespace bowline::engine
