#include "tools/traffic/topic_text.hpp"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <system_error>

#include <fmt/format.h>

namespace bowline::tools {

namespace {

std::optional<std::uint64_t> whole_number(std::string_view text, int base) {
    std::uint64_t value = 0;
    const char* const end = text.data() + text.size();
    const auto [stopped, error] = std::from_chars(text.data(), end, value, base);
    return error == std::errc{} && stopped == end ? std::optional(value) : std::nullopt;
}

/// Takes the last field off `text`. Without a separator that is all of it.
std::string_view take_last_field(std::string_view& text, char separator) {
    const std::size_t at = text.rfind(separator);
    const std::string_view field = at == std::string_view::npos ? text : text.substr(at + 1);
    text = text.substr(0, at == std::string_view::npos ? 0 : at);
    return field;
}

}  // namespace

std::string format_position(const TopicPosition& position) {
    return fmt::format("{1}{0}{2}{0}{3:016x}{0}{4}", position.publisher.find(':') == std::string::npos ? ':' : ' ',
                       position.publisher, position.topic, position.epoch, position.next);
}

std::optional<TopicPosition> parse_position(std::string_view text) {
    const char separator = text.find(' ') == std::string_view::npos ? ':' : ' ';
    const std::optional<std::uint64_t> next = whole_number(take_last_field(text, separator), 10);
    const std::optional<std::uint64_t> epoch = whole_number(take_last_field(text, separator), 16);
    const std::size_t at = text.find(separator);
    if (!next || *next == 0 || !epoch || at == 0 || at == std::string_view::npos) {
        return std::nullopt;
    }
    const std::string_view publisher = text.substr(0, at);
    const std::string_view topic = text.substr(at + 1);
    if (!std::ranges::all_of(publisher, [](char letter) { return letter > ' ' && letter <= '~'; }) ||
        !check_topic_name(topic)) {
        return std::nullopt;
    }
    return TopicPosition{std::string(publisher), std::string(topic), *epoch, *next};
}

std::uint64_t key_of_line(std::string_view line) {
    return symbol_key(line.substr(0, line.find_first_of(kKeyFieldEnds)));
}

}  // namespace bowline::tools
