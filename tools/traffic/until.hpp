#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include <fmt/format.h>

#include "tools/cli/command_line.hpp"
#include "tools/output/standard_error.hpp"
#include "tools/support/text.hpp"
#include "tools/traffic/time_text.hpp"

namespace bowline::tools {

/// A check for an option that takes a message's number or a time. It accepts everything, and warns of `0930`.
inline TakeText warning_of_missing_colon(const char* option) {
    return [option](const std::string& text) {
        const std::uint64_t number = parse_count(text).value_or(0);
        if (number != 0 && number < 1000 && number % 100 < 60 && text == fmt::format("{:04}", number)) {
            say("warning: {} {} means message {}; for the time, write {:02}:{:02}\n", option, text, number,
                number / 100, number % 100);
        }
        return std::string();
    };
}

/// The value of --until. At most one field is set.
struct Until {
    [[nodiscard]] bool is_given() const { return is_now || number != 0 || time; }

    Option bind(Command& command) {
        const auto take = [this](const std::string& text) {
            is_now = same_word(text, "now");
            number = parse_count(text).value_or(0);
            time = is_now || number != 0 ? std::nullopt : parse_time(text);
            return is_given() && number <= INT64_MAX
                       ? ""
                       : fmt::format("must be now, a message's number from 1, or a time {}, not '{}'", kTimeExamples,
                                     excerpt(text));
        };
        return command
            .add_option_function("--until", take,
                                 "exit after the messages that exist now, after this message, or before this time, "
                                 "which is on the same clock as --from")
            .check(warning_of_missing_colon("--until"))
            .type_name("now|NUMBER|TIME");
    }

    bool is_now = false;
    std::uint64_t number = 0;                                        ///< of the last message that is wanted
    std::optional<std::chrono::system_clock::time_point> time = {};  ///< of the first that is not
};

}  // namespace bowline::tools
