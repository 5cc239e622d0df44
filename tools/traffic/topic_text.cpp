#include "tools/traffic/topic_text.hpp"

#include <algorithm>
#include <array>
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

/// After the white space: a byte order mark, a no-break space, a zero-width space and an ideographic space.
constexpr std::array<std::string_view, 8> kSymbolPadding = {
    " ", "\t", "\r", "\n", "\xEF\xBB\xBF", "\xC2\xA0", "\xE2\x80\x8B", "\xE3\x80\x80"};

bool is_plain_letter(char letter) { return letter > ' ' && letter <= '~'; }

/// Of a text that begins with a quote. As in CSV, two quotes in a row do not end it.
std::size_t closing_quote(std::string_view text) {
    std::size_t at = text.find('"', 1);
    while (at != std::string_view::npos && text.substr(at + 1).starts_with('"')) {
        at = text.find('"', at + 2);
    }
    return at;
}

}  // namespace

std::string format_position(const TopicPosition& position) {
    return fmt::format("{1}{0}{2}{0}{3:016x}{0}{4}", !position.publisher.contains(':') ? ':' : ' ', position.publisher,
                       position.topic, position.epoch, position.next);
}

std::optional<TopicPosition> parse_position(std::string_view text) {
    const char separator = !text.contains(' ') ? ':' : ' ';
    const std::optional<std::uint64_t> next = whole_number(take_last_field(text, separator), 10);
    const std::optional<std::uint64_t> epoch = whole_number(take_last_field(text, separator), 16);
    const std::size_t at = text.find(separator);
    if (!next || *next == 0 || !epoch || at == 0 || at == std::string_view::npos) {
        return std::nullopt;
    }
    const std::string_view publisher = text.substr(0, at);
    const std::string_view topic = text.substr(at + 1);
    if (!std::ranges::all_of(publisher, is_plain_letter) || !check_topic_name(topic)) {
        return std::nullopt;
    }
    return TopicPosition{std::string(publisher), std::string(topic), *epoch, *next};
}

std::string_view without_padding(std::string_view text) {
    for (std::size_t before = 0;
         before != text.size() && !text.empty() && !(is_plain_letter(text.front()) && is_plain_letter(text.back()));) {
        before = text.size();
        for (const std::string_view padding : kSymbolPadding) {
            text.remove_prefix(text.starts_with(padding) ? padding.size() : 0);
            text.remove_suffix(text.ends_with(padding) ? padding.size() : 0);
        }
    }
    return text;
}

FirstField first_field(std::string_view line) {
    line = without_padding(line);
    if (const std::size_t quote = line.starts_with('"') ? closing_quote(line) : std::string_view::npos;
        quote != std::string_view::npos) {
        return {without_padding(line.substr(1, quote - 1)), line.substr(quote + 1)};
    }
    const std::size_t end = std::min(line.find_first_of(" \t,\r\n"), line.size());
    return {without_padding(line.substr(0, end)), line.substr(end)};
}

std::optional<std::string_view> sole_symbol(std::string_view text) {
    const FirstField field = first_field(text);
    return field.rest.empty() ? std::optional(field.symbol) : std::nullopt;
}

std::uint64_t key_of_line(std::string_view line) { return symbol_key(first_field(line).symbol); }

std::string advice_on_utf16(std::string_view line) {
    const char* const encoding = line.starts_with("\xFF\xFE") || line.starts_with("\xFE\xFF") ? "UTF-16"
                                 : line.size() < 2                                            ? nullptr
                                 : line[0] == '\0' && is_plain_letter(line[1])                ? "UTF-16BE"
                                 : line[1] == '\0' && is_plain_letter(line[0])                ? "UTF-16LE"
                                                                                              : nullptr;
    return encoding == nullptr
               ? ""
               : fmt::format("looks like UTF-16; save the file as UTF-8, or convert it with `iconv -f {} -t UTF-8`",
                             encoding);
}

}  // namespace bowline::tools
