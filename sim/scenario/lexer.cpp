#include "sim/scenario/lexer.hpp"

#include <fmt/format.h>

#include "protocol/joined.hpp"
#include "protocol/letter_case.hpp"
#include "protocol/near_word.hpp"
#include "protocol/printable.hpp"
#include "protocol/settings_text.hpp"

namespace bowline::sim {

namespace {

bool is_space(char c) { return c == ' ' || c == '\t' || c == '\r'; }

/// The length of the operator at the front of `text`, or 0.
std::size_t operator_length(std::string_view text) {
    if (text.starts_with("<=") || text.starts_with(">=")) {
        return 2;
    }
    return text.front() == '=' || text.front() == '<' || text.front() == '>' ? 1 : 0;
}

std::size_t arrow_length(std::string_view text) { return text.starts_with("<->") ? 3 : text.starts_with("->") ? 2 : 0; }

std::string in_quotes(std::string_view word) {
    return word.empty() ? "the end of the line" : fmt::format("'{}'", word);
}

}  // namespace

std::string join(const std::vector<std::string_view>& words) { return protocol::joined(words, ", "); }

LineReader::LineReader(std::string_view line) {
    line = line.substr(0, line.find('#'));
    std::size_t begin = 0;
    const auto close = [&](std::size_t end) {
        if (end > begin) {
            words_.push_back(line.substr(begin, end - begin));
        }
    };
    for (std::size_t at = 0; at < line.size();) {
        const std::string_view rest = line.substr(at);
        if (is_space(line[at])) {
            close(at);
            begin = ++at;
        } else if (const std::size_t arrow = arrow_length(rest); arrow > 0) {
            at += arrow;
        } else if (const std::size_t length = operator_length(rest); length > 0) {
            close(at);
            words_.push_back(rest.substr(0, length));
            at += length;
            begin = at;
        } else {
            ++at;
        }
    }
    close(line.size());
}

bool LineReader::take(std::string_view word) {
    if (!protocol::same_word(peek(), word) || failed()) {
        return false;
    }
    ++at_;
    return true;
}

std::string_view LineReader::word(std::string_view what) {
    if (done()) {
        fail(fmt::format("{} is missing", what));
    }
    return next();
}

std::string LineReader::quantity(std::string_view what) {
    std::string text(word(what));
    const std::string spaced = fmt::format("{} {}", text, peek());
    if (peek() == "%" || protocol::parse_duration(spaced) || protocol::parse_size(spaced)) {
        text += next();
    }
    return text;
}

void LineReader::keyword(std::string_view word) {
    const std::string_view found = next();
    if (!protocol::same_word(found, word)) {
        fail(fmt::format("expected '{}', not {}", word, in_quotes(found)));
    }
}

std::uint64_t LineReader::number(std::string_view what, std::uint64_t least) {
    const std::string_view text = word(what);
    const std::optional<std::uint64_t> value = protocol::parse_count(text);
    if (!value || *value < least) {
        fail(fmt::format("{} must be a whole number{}, not {}", what,
                         least > 0 ? fmt::format(", at least {}", least) : "", in_quotes(text)));
        return least;
    }
    return *value;
}

protocol::Duration LineReader::duration(std::string_view what) {
    const std::string text = quantity(what);
    const std::optional<protocol::Duration> value = protocol::parse_duration(text);
    if (!value) {
        fail(fmt::format("{} must be a duration such as 10us, 5ms or 2s, not {}; {}", what, in_quotes(text),
                         protocol::kDurationUnitsHint));
    }
    return value.value_or(protocol::Duration());
}

void LineReader::end() {
    if (!done()) {
        fail(fmt::format("nothing is expected here, but there is '{}'", peek()));
    }
}

void LineReader::fail(std::string text) {
    constexpr std::size_t longest = 300;  // both ends of an overlong line are enough
    if (text.size() > longest) {
        text.replace(longest / 2, text.size() - longest, "...");
    }
    if (!error_) {
        error_ = protocol::printable(text);
    }
}

void LineReader::fail_unknown(std::string_view what, std::string_view found,
                              const std::vector<std::string_view>& known) {
    const auto meant = protocol::closest(found, known);
    fail(fmt::format("unknown {} {}; {}expected one of: {}", what, in_quotes(found),
                     meant ? fmt::format("did you mean '{}'? ", *meant) : "", join(known)));
}

}  // namespace bowline::sim
